package dev.marmot.node;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.SplittableRandom;

/**
 * Damages good inputs at random, from a seed. {@code -Dfuzz.rounds} and {@code -Dfuzz.seed} make a
 * longer run of it. Stateless.
 */
public final class Mutations {
  private static final int ROUNDS = Integer.getInteger("fuzz.rounds", 3_000);
  private static final long SEED = Long.getLong("fuzz.seed", 1);
  private static final byte[] EDGES = {
    0, 1, 0x7f, -128, -1, '"', '\'', '[', '(', ':', ',', '@', '&', '*', '-', '%', '\n'
  };
  private static final byte[] LARGEST_VARINT = {-1, -1, -1, -1, 7};

  private Mutations() {}

  /** What is given an input. */
  public interface Target {
    void read(byte[] input) throws Exception;
  }

  /**
   * Each damaged input is read, or refused with an exception of this type; nothing else happens.
   */
  public static void of(byte[] good, Class<? extends Exception> refusal, Target target)
      throws Exception {
    target.read(good);
    SplittableRandom random = new SplittableRandom(SEED);
    for (int round = 0; round < ROUNDS; round++) {
      byte[] input = good;
      for (int changes = 1 + random.nextInt(4); changes > 0; changes--) {
        input = damaged(input, random);
      }
      try {
        target.read(input);
      } catch (Exception | AssertionError | VirtualMachineError e) {
        if (!refusal.isInstance(e)) {
          throw new AssertionError(
              "seed %d, round %d: %s".formatted(SEED, round, HexFormat.of().formatHex(input)), e);
        }
      }
    }
  }

  private static byte[] damaged(byte[] input, SplittableRandom random) {
    int at = random.nextInt(input.length + 1);
    int from = random.nextInt(input.length + 1);
    return switch (random.nextInt(8)) {
      case 0 -> Arrays.copyOf(input, at);
      case 1 -> spliced(input, at, random.nextInt(8), new byte[0]);
      case 2 -> spliced(input, at, 0, Arrays.copyOfRange(input, from, from + random.nextInt(16)));
      case 3 -> spliced(input, at, LARGEST_VARINT.length, LARGEST_VARINT);
      case 4, 5 -> spliced(input, at, 1, new byte[] {EDGES[random.nextInt(EDGES.length)]});
      default -> spliced(input, at, 1, new byte[] {(byte) random.nextInt()});
    };
  }

  private static byte[] spliced(byte[] input, int at, int gone, byte[] put) {
    int rest = Math.min(input.length, at + gone);
    return ByteBuffer.allocate(at + put.length + input.length - rest)
        .put(input, 0, at)
        .put(put)
        .put(input, rest, input.length - rest)
        .array();
  }
}
