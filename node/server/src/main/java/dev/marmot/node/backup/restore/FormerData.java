package dev.marmot.node.backup.restore;

import dev.marmot.directory.FormerFolders;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.AsideItem;
import dev.marmot.proto.v1.AsideReply;
import dev.marmot.proto.v1.RestoreState;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The copies that a node keeps until the operator deletes them. Immutable. */
record FormerData(RestoreParts node) {
  AsideReply list() {
    Path data = node.config().database().toAbsolutePath();
    String name = Pattern.quote(String.valueOf(data.getFileName()));
    try {
      List<AsideItem> items =
          new ArrayList<>(items(node.keptFolder(), ".*\\.db", "the state before a restore"));
      if (node.config().replicatesDirectory()) {
        items.addAll(
            items(
                node.config().raft().directory().resolve("set-aside"),
                ".*",
                "files that the cluster had not seen"));
      } else {
        items.addAll(
            items(
                data.resolveSibling(""),
                name + "\\.before-[0-9]{10}(\\.cluster)?",
                "a database whose rows were replaced"));
        items.addAll(
            items(
                data.resolveSibling(""),
                name + "\\.before-[0-9]{1,9}",
                "tables that a migration left different"));
        items.addAll(
            items(
                data.resolveSibling(""),
                name + "-wal\\.(orphan|before)-.*",
                "a write-ahead log without its database"));
      }
      items.sort(Comparator.comparingLong(AsideItem::getTimeMillis));
      return AsideReply.newBuilder().addAllItems(items).build();
    } catch (IOException e) {
      throw new ControlException(
          Kind.FAILED, "cannot list what is set aside: " + FileFaults.advice(e), e);
    }
  }

  private static List<AsideItem> items(Path folder, String names, String what) throws IOException {
    List<AsideItem> items = new ArrayList<>();
    try (Stream<Path> paths = Files.isDirectory(folder) ? Files.list(folder) : Stream.empty()) {
      for (Path path : paths.toList()) {
        String name = String.valueOf(path.getFileName());
        if (name.matches(names)) {
          items.add(
              AsideItem.newBuilder()
                  .setName(name)
                  .setPath(path.toString())
                  .setWhat(
                      Files.exists(description(path)) ? Files.readString(description(path)) : what)
                  .setBytes(FormerFolders.size(path))
                  .setTimeMillis(Files.getLastModifiedTime(path).toMillis())
                  .build());
        }
      }
    }
    return items;
  }

  /** The file beside an item that says what it is. */
  static Path description(Path item) {
    return Path.of(item + ".txt");
  }

  /** Only what it lists can be named. */
  Path find(String name) {
    return list().getItemsList().stream()
        .filter(item -> item.getName().equals(name) || item.getPath().equals(name))
        .map(item -> Path.of(item.getPath()))
        .findAny()
        .orElseThrow(
            () ->
                new ControlException(
                    Kind.INVALID,
                    "cannot find %s on node %d; `marmot aside` lists what it has set aside"
                        .formatted(name, node.self())));
  }

  AsideReply clear(String name) throws IOException {
    Path path = find(name);
    boolean needed;
    if (path.startsWith(node.keptFolder())) {
      RestoreState restore = node.maintenance().read().getRestore();
      needed = restore.getPhase() != RestoreState.Phase.DONE && path.endsWith(restore.getKept());
    } else {
      needed = NodeDirectory.readOnly(node.config().raft().directory()).reset().isPresent();
    }
    if (needed) {
      throw new ControlException(
          Kind.FAILED,
          "cannot delete %s: a restore or reset has not finished, and may need it; see `marmot status`"
              .formatted(name));
    }
    FormerFolders.delete(path);
    Files.deleteIfExists(description(path));
    return list();
  }
}
