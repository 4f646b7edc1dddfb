// SPDX-License-Identifier: Apache-2.0

import java.util.Base64;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.Callable;
import javax.security.auth.Subject;
import javax.security.auth.login.LoginContext;
import javax.security.sasl.*;

/** The JDK's GSSAPI as a client, as a client with mutual authentication, and as a server. A line is a token in base64. */
public class Peer {
    static final Scanner in = new Scanner(System.in);

    public static void main(String[] args) throws Exception {
        as("Client", () -> client("false"));
        as("Client", () -> client("true"));
        as("Server", Peer::server);
    }

    static void as(String section, Callable<Void> action) throws Exception {
        LoginContext login = new LoginContext(section);
        login.login();
        Subject.callAs(login.getSubject(), action);
    }

    static Void client(String mutual) throws SaslException {
        SaslClient c = Sasl.createSaslClient(
            new String[] {"GSSAPI"}, "bob", "zookeeper", "localhost", Map.of(Sasl.SERVER_AUTH, mutual), null);
        send(c.evaluateChallenge(new byte[0]));
        while (!c.isComplete()) {
            send(c.evaluateChallenge(receive()));
        }
        return null;
    }

    static Void server() throws SaslException {
        SaslServer s = Sasl.createSaslServer(
            "GSSAPI", "zookeeper", "localhost", null, callbacks -> ((AuthorizeCallback) callbacks[0]).setAuthorized(true));
        send(s.evaluateResponse(receive()));
        s.evaluateResponse(receive());
        send(s.getAuthorizationID().getBytes());
        return null;
    }

    static void send(byte[] token) {
        System.out.println(token == null ? "" : Base64.getEncoder().encodeToString(token));
    }

    static byte[] receive() {
        return Base64.getDecoder().decode(in.nextLine());
    }
}
