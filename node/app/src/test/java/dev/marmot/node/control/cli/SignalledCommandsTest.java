package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands in processes of their own get signals while another program works for them. */
@Tag("ci")
class SignalledCommandsTest extends WithNodes {
  /** Its child outlasts it, and needs leave to finish. Both end with the test's directory. */
  private static final String TOOL =
      """
      sh -c 'for name in HUP INT TERM; do trap "touch got-$name" $name; done; touch begun
        while [ -e begun ] && [ ! -e finish ]; do sleep 0.05; done; touch ended'
      touch next-step""";

  private Process command(String... words) throws IOException {
    List<String> line = new ArrayList<>(List.of("env", "--default-signal"));
    line.addAll(ThisProgram.command());
    line.addAll(List.of(words));
    ProcessBuilder builder = new ProcessBuilder(line).directory(directory.toFile());
    builder.environment().merge("PATH", directory.toString(), (path, own) -> own + ":" + path);
    return builder
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("said").toFile())
        .start();
  }

  private void signal(Process process, String name) throws IOException, InterruptedException {
    assertThat(
            new ProcessBuilder("sh", "-c", "kill -s " + name + " " + process.pid())
                .start()
                .waitFor())
        .isZero();
  }

  private void awaitFile(String name) {
    await(name).atMost(SOON).until(() -> Files.exists(directory.resolve(name)));
  }

  @Test
  void migrate_passesEachSignalOn_andWaitsForAllProcesses() throws Exception {
    write("1", "CREATE TABLE log(line)");
    start(Map.of("shards", "1"), "1");
    Process migrate = command("migrate", "--pane", pane(1), "sh", "-c", TOOL);
    awaitFile("begun");

    for (String name : List.of("TERM", "INT", "HUP")) {
      signal(migrate, name);
      awaitFile("got-" + name);
    }
    assertThat(migrate.waitFor(1, TimeUnit.SECONDS)).isFalse();
    Files.createFile(directory.resolve("finish"));

    assertThat(migrate.onExit().get(1, TimeUnit.MINUTES).exitValue()).isEqualTo(143);
    assertThat(directory.resolve("ended")).exists();
    assertThat(directory.resolve("next-step")).doesNotExist();
  }

  @Test
  void storeCommand_leavesNoRcloneBehind() throws Exception {
    Path rclone =
        Files.writeString(directory.resolve("rclone"), "#!/bin/sh\ntouch begun; exec sleep 120");
    Files.setPosixFilePermissions(rclone, PosixFilePermissions.fromString("rwx------"));
    Process list = command("snapshot", "list", "s3://bucket/shop");
    awaitFile("begun");
    List<ProcessHandle> children = list.children().toList();

    signal(list, "TERM");

    assertThat(list.onExit().get(1, TimeUnit.MINUTES).exitValue()).isNotZero();
    assertThat(children).isNotEmpty().noneMatch(ProcessHandle::isAlive);
  }
}
