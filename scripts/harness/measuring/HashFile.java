import com.dynatrace.hash4j.hashing.Hashing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Arrays;

/** Prints the seconds that it takes to read a file and to hash its pages as Marmot does. */
final class HashFile {
  private static final int PAGE_BYTES = 4096;

  /** Keeps the compiler from dropping the work. */
  static long sum;

  private HashFile() {}

  public static void main(String[] arguments) throws IOException {
    ByteBuffer batch = ByteBuffer.allocate(256 << 10);
    long[] nanos = new long[3];
    for (int run = 0; run < nanos.length; run++) {
      long start = System.nanoTime();
      try (FileChannel file = FileChannel.open(Path.of(arguments[0]))) {
        while (file.read(batch.clear()) > 0) {
          for (int at = 0; at < batch.position(); at += PAGE_BYTES) {
            sum += Hashing.xxh3_128().hashBytesTo128Bits(batch.array(), at, PAGE_BYTES).getAsLong();
          }
        }
      }
      nanos[run] = System.nanoTime() - start;
    }
    Arrays.sort(nanos);
    System.out.println(nanos[1] / 1e9);
  }
}
