// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.List;

/**
 * A Workload does numbered units of work with an application until it is killed. It judges nothing, and tells
 * the test what happened through files in its working directory.
 *
 * <p>Each unit is appended to "acknowledged" or to "failed". While the file "question" exists, "stored" gets the
 * units that the application has.
 */
public abstract class Workload {
    /** All hosts of the application share this directory. */
    static final Path SHARED = Path.of("/run/site/shared");

    private static final Path ATTEMPTED = Path.of("attempted");
    private static final long PAUSE_MS = 500;

    /** Does one unit, and returns once the application has acknowledged all its parts. */
    abstract void perform(String unit) throws Exception;

    /** Asks the application for the units of which it has all parts. */
    abstract Collection<String> stored() throws Exception;

    final void run() throws Exception {
        System.out.println("The workload runs.");
        for (int n = lines(ATTEMPTED).size() + 1; ; n++) {
            String unit = "unit" + n;
            append(ATTEMPTED, unit);
            try {
                perform(unit);
                append(Path.of("acknowledged"), unit);
            } catch (Exception e) {
                e.printStackTrace();
                append(Path.of("failed"), unit);
            }
            if (Files.exists(Path.of("question"))) {
                answer();
            }
            Thread.sleep(PAUSE_MS);
        }
    }

    private void answer() {
        try {
            replace(Path.of("stored"), stored());
        } catch (Exception e) {
            e.printStackTrace(); // the question stays, so there is another try
        }
    }

    /** A restarted workload must not repeat its setup, which could hide a loss. */
    static boolean isFirstStart() {
        return !Files.exists(ATTEMPTED);
    }

    static void append(Path file, String line) throws IOException {
        Files.write(file, List.of(line), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Writes a file so that no reader sees a part of it. */
    static void replace(Path file, Collection<String> lines) throws IOException {
        Path next = Files.write(Path.of(file + ".next"), lines);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    }

    static List<String> lines(Path file) throws IOException {
        return Files.exists(file) ? Files.readAllLines(file) : List.of();
    }
}
