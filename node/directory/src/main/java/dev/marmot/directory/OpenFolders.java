package dev.marmot.directory;

import dev.marmot.libc.CFunction;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** Descriptors of the folders that were used last. Confined to one thread. */
final class OpenFolders {
  private static final int MAX_OPEN = 32;

  /** The least recently used one first. */
  private final Map<Path, Integer> open = new LinkedHashMap<>();

  /**
   * Takes over a folder that was opened again, since it may have been renamed. It keeps its former
   * descriptor, so earlier results stay valid.
   *
   * @return the path of that descriptor
   */
  Path keep(Path folder, int opened) throws IOException {
    int kept = Objects.requireNonNullElse(open.remove(folder), opened);
    open.put(folder, kept);
    if (kept != opened) {
      try {
        Libc.check(CFunction.DUP2.call(opened, kept), folder);
      } finally {
        Libc.close(opened);
      }
    } else if (open.size() > MAX_OPEN) {
      Iterator<Integer> oldest = open.values().iterator();
      Libc.close(oldest.next());
      oldest.remove();
    }
    return Libc.pathOf(kept);
  }

  /** A message with the folders' names in place of their descriptors. */
  String named(String message) {
    String text = message;
    for (Map.Entry<Path, Integer> one : open.entrySet()) {
      text = text.replace(Libc.pathOf(one.getValue()) + "/", one.getKey() + "/");
    }
    return text;
  }

  void closeAll() {
    open.values().forEach(Libc::close);
    open.clear();
  }
}
