package dev.marmot.node.control.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Several applications at the same time, each on a thread of its own. Stateless. */
final class Together {
  /** What one of them does. */
  interface Job<T> {
    T run();
  }

  private Together() {}

  /** Runs all and returns what they found, in their order; fails when one of them fails. */
  static <T> List<T> run(List<Job<T>> jobs) {
    ExecutorService threads = Executors.newFixedThreadPool(jobs.size());
    try {
      List<CompletableFuture<T>> running = new ArrayList<>();
      for (Job<T> job : jobs) {
        running.add(CompletableFuture.supplyAsync(job::run, threads));
      }
      return running.stream().map(CompletableFuture::join).toList();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    } finally {
      threads.shutdownNow();
    }
  }
}
