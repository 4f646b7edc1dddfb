// SPDX-License-Identifier: Apache-2.0

import org.apache.flink.client.deployment.application.ApplicationClusterEntryPoint;
import org.apache.flink.client.program.PackagedProgram;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.GlobalConfiguration;
import org.apache.flink.configuration.JobManagerOptions;
import org.apache.flink.configuration.RestOptions;
import org.apache.flink.runtime.resourcemanager.StandaloneResourceManagerFactory;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * An Application is a JobManager in application mode: it runs the job of Client, and exits when the job ends.
 * Flink's own entry points extend the same class, but need the distribution's directories.
 */
public class Application extends ApplicationClusterEntryPoint {
    Application(Configuration config, PackagedProgram program) {
        super(config, program, StandaloneResourceManagerFactory.getInstance());
    }

    public static void main(String[] args) throws Exception {
        Configuration config = GlobalConfiguration.loadConfiguration(".");
        config.set(JobManagerOptions.ADDRESS, System.getenv("HOSTNAME"));
        config.set(RestOptions.ADDRESS, System.getenv("HOSTNAME"));
        PackagedProgram program = PackagedProgram.newBuilder().setEntryPointClassName(Job.class.getName()).build();
        configureExecution(config, program);
        runClusterEntrypoint(new Application(config, program));
    }

    public static class Job {
        public static void main(String[] args) throws Exception {
            var job = StreamExecutionEnvironment.getExecutionEnvironment();
            job.addSource(new Client.Source()).addSink(new Client.Sink());
            job.execute();
        }
    }

    /** A Feeder is the workload. Unlike Client, it submits no job. */
    public static class Feeder {
        public static void main(String[] args) throws Exception {
            new Client().run();
        }
    }
}
