package dev.marmot.node.backup.store;

import dev.marmot.node.backup.store.StoredFile.Sort;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * What a store keeps. The last state of each life of a cluster always stays. Immutable.
 *
 * @param days so far back every moment can be restored
 * @param weeks so far back the first snapshot of each week stays
 * @param months the same for months
 */
public record KeepPolicy(int days, int weeks, int months) {
  /** Unless something else is said. */
  public static final String DEFAULT = "7d/4w/12m";

  private static final Pattern TEXT =
      Pattern.compile("(\\d{1,4})d(?:/(\\d{1,4})w)?(?:/(\\d{1,4})m)?");

  /** What belongs to no snapshot may be on its way to one for so long. */
  static final Duration UPLOAD = Duration.ofDays(2);

  /**
   * Reads one.
   *
   * @throws IllegalArgumentException with the reason
   */
  public static KeepPolicy parse(String text) {
    Matcher found = TEXT.matcher(text);
    if (!found.matches()) {
      throw new IllegalArgumentException("must be days, weeks and months, as in 7d/4w/12m or 30d");
    }
    int[] counts =
        IntStream.rangeClosed(1, 3)
            .map(i -> found.group(i) == null ? 0 : Integer.parseInt(found.group(i)))
            .toArray();
    return new KeepPolicy(counts[0], counts[1], counts[2]);
  }

  /** The first moment that can be restored. */
  Instant window(Instant now) {
    return now.minus(Duration.ofDays(days));
  }

  /** The files that may go, if the holdings are complete and all snapshots are whole. */
  public List<StoredFile> surplus(Holdings holdings, Instant now) {
    Instant window = window(now);
    Map<String, StoredFile> bases =
        new HashMap<>(); // from which the window's first moment is reached
    Set<StoredFile> kept = new HashSet<>();
    Set<StoredFile> misdated = holdings.misdated();
    for (StoredFile snapshot : holdings.snapshots()) {
      if (misdated.contains(snapshot)) {
        continue;
      }
      if (snapshot.time().isAfter(window)) {
        kept.add(snapshot);
      } else {
        bases.put(snapshot.history(), snapshot);
      }
    }
    for (StoredFile snapshot : misdated) {
      StoredFile base = bases.get(snapshot.history());
      if (base == null || snapshot.position() >= base.position()) {
        kept.add(snapshot);
      }
    }
    kept.addAll(bases.values());
    ZonedDateTime today = now.atZone(ZoneOffset.UTC);
    kept.addAll(
        firstOfEach(
            holdings, today.minusWeeks(weeks), time -> time.toLocalDate().with(DayOfWeek.MONDAY)));
    kept.addAll(firstOfEach(holdings, today.minusMonths(months), YearMonth::from));
    List<StoredFile> all = holdings.snapshots();
    return holdings.sizes().keySet().stream()
        .filter(
            file -> {
              if (file.is(Sort.CHANGES)) {
                StoredFile base = bases.get(file.history());
                return base != null && file.number() <= base.position();
              }
              return all.stream()
                  .filter(snapshot -> snapshot.equals(file) || file.isPartOf(snapshot))
                  .findFirst()
                  .map(snapshot -> !kept.contains(snapshot))
                  .orElse(file.time().isBefore(now.minus(UPLOAD)));
            })
        .toList();
  }

  private static Collection<StoredFile> firstOfEach(
      Holdings holdings, ZonedDateTime since, Function<ZonedDateTime, Object> period) {
    Map<Object, StoredFile> first = new HashMap<>();
    holdings
        .snapshots()
        .forEach(
            snapshot ->
                first.putIfAbsent(
                    List.of(
                        snapshot.history(), period.apply(snapshot.time().atZone(ZoneOffset.UTC))),
                    snapshot));
    first.values().removeIf(snapshot -> !snapshot.time().isAfter(since.toInstant()));
    return first.values();
  }
}
