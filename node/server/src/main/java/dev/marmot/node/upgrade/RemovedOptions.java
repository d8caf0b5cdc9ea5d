package dev.marmot.node.upgrade;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.file.DurableFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * Takes the options that this version has removed out of the {@code marmot.yaml} that {@code marmot
 * init} or {@code marmot join} has stored for a node of a former format. Stateless.
 */
public final class RemovedOptions {
  private static final Pattern LINE =
      Pattern.compile(
          """
          (?mdx) ^ (?: ["']? (?:max[-.]removed[-.]rows | inserted[-.]twice | key[-.]blocks) ["']? \\h* :
                     | ["']? replicate[-.]schema ["']? \\h* : \\h* ["']? (?i:off|false|no|0) \\b
                   ) .* \\n?""");

  private RemovedOptions() {}

  /**
   * Removes their lines, and keeps all other bytes. Leaves any other file to the reader of the
   * configuration, which reports what is wrong with it.
   */
  public static void dropFrom(Path file) throws IOException {
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      return;
    }
    String before = Files.readString(file, ISO_8859_1);
    String after = LINE.matcher(before).replaceAll("");
    if (!after.equals(before) && awaitsUpgrade(file, after.getBytes(ISO_8859_1))) {
      DurableFile.write(file, after.getBytes(ISO_8859_1));
    }
  }

  private static boolean awaitsUpgrade(Path file, byte[] yaml) throws IOException {
    Object content;
    try {
      content =
          new Load(LoadSettings.builder().build())
              .loadFromInputStream(new ByteArrayInputStream(yaml));
    } catch (YamlEngineException e) {
      return false; // the reader of the configuration names the line
    }
    if (!(content instanceof Map<?, ?> options
        && options.get(StateDirectory.OPTION) instanceof String state
        && options.get("raft-path") instanceof String raft
        && new StateDirectory(Path.of(state)).config().equals(file.toAbsolutePath().normalize()))) {
      return false;
    }
    return NodeDirectory.readOnly(Path.of(raft, "node-" + options.get("node-id")))
        .identity()
        .filter(stored -> stored.getFormat() < PeerIdentity.FORMAT)
        .isPresent();
  }
}
