package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.db.Waiting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.sqlite.ProgressHandler;

/**
 * Ends a comparison with the read snapshot when a checkpoint of the application waits for it. The
 * {@link PinKeeper} cannot release the snapshot meanwhile. Confined to the comparing thread.
 */
final class ComparisonInterrupt extends ProgressHandler {
  /** SQLite runs so many instructions in a few milliseconds. */
  private static final int INSTRUCTIONS = 50_000;

  private static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Pin pin;
  private final BooleanSupplier sound;
  private long roundNanos = System.nanoTime();
  private long frames = -1;
  private int inTheWay;
  private @Nullable Exception failure;

  /**
   * @param sound whether a checkpoint may write into the file
   */
  ComparisonInterrupt(Pin pin, BooleanSupplier sound) {
    this.pin = pin;
    this.sound = sound;
  }

  /**
   * Compares; the snapshot does not move meanwhile.
   *
   * @param now the connection that reads the present state
   * @return empty if the snapshot was released instead
   */
  <T> Optional<T> run(Connection now, Waiting.Action<T> comparison) throws SQLException {
    synchronized (pin) {
      Connection then = pin.before().orElse(now);
      setHandler(now, INSTRUCTIONS, this);
      setHandler(then, INSTRUCTIONS, this);
      try {
        return Optional.of(comparison.run());
      } catch (SQLException e) {
        if (failure != null) {
          throw new SQLException(failure.getMessage(), failure);
        } else if (inTheWay < PinKeeper.PATIENT_ROUNDS) {
          throw e;
        }
      } finally {
        clearHandler(now);
        clearHandler(then);
      }
      PinKeeper.release(pin);
      return Optional.empty();
    }
  }

  @Override
  protected int progress() {
    if (System.nanoTime() - roundNanos < ROUND_NANOS) {
      return 0;
    }
    roundNanos = System.nanoTime();
    try {
      long before = frames;
      frames = pin.frames();
      boolean waits = frames == before && sound.getAsBoolean() && pin.holdsUpCheckpoint();
      inTheWay = waits ? inTheWay + 1 : 0;
      return inTheWay < PinKeeper.PATIENT_ROUNDS ? 0 : 1;
    } catch (SQLException | RuntimeException e) {
      failure = e; // it cannot pass through SQLite
      return 1;
    }
  }
}
