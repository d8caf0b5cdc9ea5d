package dev.marmot.node.control.cli;

import dev.marmot.node.common.text.Escapes;
import dev.marmot.node.config.NodeOptions;
import dev.marmot.node.config.Settings;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.PaneClient;
import dev.marmot.proto.v1.DirectoryStatus;
import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.RunningWork;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.raft.JobThread;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Shows how a new node gets its data, until it is ready. Immutable.
 *
 * @param next printed then
 */
record StartProgress(Environment environment, Map<String, String> options, List<String> next) {
  private static final long POLL_MILLIS = 250;

  /** Without a terminal, a line is printed after so many polls. */
  private static final int POLLS_PER_LINE = 12;

  /** Within so many polls, a node has asked the other members how they are. */
  private static final int POLLS_FOR_MEMBERS = 12;

  private static final Pattern AMOUNT = Pattern.compile("([0-9]{1,12}) of ([0-9]{1,12}) MiB");

  /**
   * Runs the node in this process, or starts its service.
   *
   * @param changed whether a running service has other options
   */
  void start(StateDirectory state, Optional<SystemdService> service, boolean changed)
      throws IOException, InterruptedException {
    if (service.isPresent()) {
      service.get().start(changed);
      await(service.get()::checkRunning);
      return;
    }
    Thread watcher = JobThread.daemon("start-progress", () -> await(() -> {}));
    Map<String, String> variables = new HashMap<>(environment.variables());
    NodeOptions.names()
        .forEach(
            name ->
                variables.remove(
                    Settings.variable(name))); // the file has them, unless a flag overrode them
    try {
      RunCommand.start(
          new Environment(
              environment.out(),
              environment.err(),
              variables,
              environment.launcher(),
              environment.cleanup()),
          state,
          watcher::start);
    } finally {
      watcher.interrupt();
    }
  }

  /**
   * Returns when the node is ready or this thread is interrupted.
   *
   * @param check runs while the node does not answer, and ends the wait by throwing
   */
  void await(Runnable check) {
    try (PaneClient node = new InstalledNode(environment).open(options)) {
      String shown = "";
      int readyPolls = 0;
      for (int poll = 1; ; poll++) {
        Thread.sleep(POLL_MILLIS); // a service is another process, so its status is polled
        StatusReply status = status(node, check);
        if (isReady(status)) {
          if (mayBeOutdated(status) && ++readyPolls < POLLS_FOR_MEMBERS) {
            continue;
          }
          ready(status);
          return;
        }
        String line = line(status);
        if (environment.terminal().isPresent()) {
          environment
              .err()
              .append(Terminal.LINE_ANEW)
              .append(environment.terminal().get().fit(line))
              .flush();
          SafeWriter.of(environment.err())
              .unescaped()
              .append('\r')
              .flush(); // a log line then replaces the bar
        } else if (poll % POLLS_PER_LINE == 0 && !line.equals(shown)) {
          environment.out().println(line);
          shown = line;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the node has ended, and says why
    }
  }

  private static StatusReply status(PaneClient node, Runnable check) {
    try {
      return node.status();
    } catch (ControlException e) {
      check.run();
      return StatusReply.newBuilder()
          .addReasons(
              e.kind() == Kind.UNAVAILABLE
                  ? "waiting for the node"
                  : String.valueOf(e.getMessage()))
          .build();
    }
  }

  /** A member that has just become ready is not counted until it is asked again. */
  private static boolean mayBeOutdated(StatusReply status) {
    return status.getToleratedFailures() == 0
        && status.getMembersCount() > 2
        && status.getMembersList().stream().allMatch(MemberStatus::getReachable);
  }

  /** Its count of tolerated failures is too low until it has asked every member once. */
  private static boolean isReady(StatusReply status) {
    return status.getReady()
        && status.getMembersList().stream()
            .allMatch(member -> member.getReachable() || !member.getReason().isEmpty());
  }

  static String line(StatusReply status) {
    String step =
        Stream.concat(status.getReasonsList().stream(), status.getWarningsList().stream())
            // A node that is joining has no leaders yet, which is no fault.
            .filter(reason -> !reason.startsWith("no leader"))
            .findFirst()
            .orElse("waiting for the Raft leaders");
    DirectoryStatus files = status.getDirectory();
    if (files.getMissingBytes() > 0) {
      step =
          "copying the directory: %d of %d MiB"
              .formatted(
                  Math.max(0, files.getBytes() - files.getMissingBytes()) >> 20,
                  files.getBytes() >> 20);
    }
    RunningWork.Builder work =
        RunningWork.newBuilder().setStep(Escapes.line(step.replace("this node is starting: ", "")));
    Matcher amount = AMOUNT.matcher(step);
    if (amount.find()) {
      work.setDone(Long.parseLong(amount.group(1))).setTotal(Long.parseLong(amount.group(2)));
    }
    return Terminal.progress(work.build());
  }

  private void ready(StatusReply status) {
    environment
        .terminal()
        .ifPresent(terminal -> environment.err().append(Terminal.LINE_ANEW).flush());
    List<String> lines = new ArrayList<>();
    lines.add(
        "Node %d is ready. The cluster tolerates %s."
            .formatted(status.getNode(), StatusTable.tolerance(status)));
    status.getWarningsList().forEach(warning -> lines.add("warning: " + Escapes.line(warning)));
    lines.addAll(next);
    environment.out().println(String.join("\n", lines));
  }
}
