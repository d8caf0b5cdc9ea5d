package dev.marmot.node.control.cli;

import com.google.protobuf.MessageOrBuilder;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.api.PaneClient;
import dev.marmot.node.control.api.ProtoJson;
import dev.marmot.proto.v1.ConfigRequest;
import dev.marmot.proto.v1.ControlGrpc.ControlBlockingStub;
import dev.marmot.proto.v1.EventsRequest;
import dev.marmot.proto.v1.SchemaChangesRequest;
import dev.marmot.proto.v1.ShardsRequest;
import dev.marmot.proto.v1.StatusRequest;
import dev.marmot.proto.v1.ThreadsRequest;
import dev.marmot.sqlite.file.db.PrivateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code marmot support-bundle}. Confined to the main thread. */
@Command(
    description =
        "Writes a ZIP file of diagnostics. It has status, Raft log state, schema changes,"
            + " options, recent log lines and a thread dump. It includes table, file and host"
            + " names, but no rows or secrets.",
    mixinStandardHelpOptions = true)
final class SupportBundleCommand extends PaneCommand {
  private static final int EVENTS = 1_000;

  @Parameters(paramLabel = "FILE", description = "File to create.")
  private Path file = Path.of("");

  SupportBundleCommand(Environment environment) {
    super(environment);
  }

  @Override
  boolean printsForPerson() {
    return false;
  }

  @Override
  ExitCode run() {
    Map<String, Function<ControlBlockingStub, MessageOrBuilder>> parts = new LinkedHashMap<>();
    parts.put("status.json", stub -> stub.status(StatusRequest.getDefaultInstance()));
    parts.put("config.json", stub -> stub.config(ConfigRequest.getDefaultInstance()));
    parts.put("shards.json", stub -> stub.shards(ShardsRequest.getDefaultInstance()));
    parts.put("schema.json", stub -> stub.schemaChanges(SchemaChangesRequest.getDefaultInstance()));
    parts.put(
        "events.json", stub -> stub.events(EventsRequest.newBuilder().setLimit(EVENTS).build()));
    PaneClient node = node();
    try (ZipOutputStream zip =
        new ZipOutputStream(Files.newOutputStream(PrivateFiles.create(file)))) {
      for (Map.Entry<String, Function<ControlBlockingStub, MessageOrBuilder>> part :
          parts.entrySet()) {
        add(zip, part.getKey(), () -> ProtoJson.pretty(node.ask(part.getValue())));
      }
      add(
          zip,
          "threads.txt",
          () -> node.ask(stub -> stub.threads(ThreadsRequest.getDefaultInstance())).getDump());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    out().println("written to " + file);
    return ExitCode.OK;
  }

  /** What cannot be had is told in its place: the rest helps, too. */
  private static void add(ZipOutputStream zip, String name, Supplier<String> part)
      throws IOException {
    String text;
    try {
      text = part.get();
    } catch (ControlException e) {
      text = String.valueOf(e.getMessage());
    }
    zip.putNextEntry(new ZipEntry(name));
    zip.write(text.getBytes(StandardCharsets.UTF_8));
    zip.closeEntry();
  }
}
