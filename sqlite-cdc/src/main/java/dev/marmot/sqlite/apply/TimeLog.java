package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.capture.patch.StoredTimes;
import java.util.List;
import java.util.OptionalLong;

/** The {@link StoredTimes} of a mirror. Belongs to one apply transaction. */
public record TimeLog(OpenTransaction open, MergeState state) {
  public void add(long position, long file, StoredTimes.Values values) {
    open.run("write the times of values", () -> state.times().add(position, file, values));
  }

  /** See {@link StoredTimes#find}. */
  public List<StoredTimes.Write> find(long value, long from, long start, long now) {
    return open.get("read the time of a value", () -> state.times().find(value, from, start, now));
  }

  /** See {@link StoredTimes#firstCapture}. */
  public OptionalLong firstCapture(long from, long file) {
    return open.get("read the time of a change set", () -> state.times().firstCapture(from, file));
  }
}
