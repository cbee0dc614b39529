package io.lissom.engines;

import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.flink.core.execution.JobClient;

/** Watches a job that runs in this process and never ends by itself. */
final class Jobs {
  private Jobs() {}

  /**
   * Waits until the condition holds. test.sh limits the time.
   *
   * @throws ExecutionException if the job fails before that
   */
  static void await(JobClient job, String goal, Callable<Boolean> condition) throws Exception {
    System.out.println("Waiting until " + goal + ".");
    Future<?> end = job.getJobExecutionResult();
    do {
      Thread.sleep(100);
      if (end.isDone()) {
        throw new IllegalStateException("The job has ended: " + end.get());
      }
    } while (!condition.call());
  }
}
