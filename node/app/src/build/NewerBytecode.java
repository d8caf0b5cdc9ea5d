import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;

/**
 * A step of the build: writes the classes of a jar into a folder, in the format of Java 8 and
 * otherwise unchanged. picocli has that of Java 5, which Java leaves out of its archives of
 * classes; Java 25.0.3 even crashes when it makes an AOT cache of a program that has lambdas with
 * such types.
 */
final class NewerBytecode {
  private NewerBytecode() {}

  /** The arguments are the jar, which must be on the class path, too, and the folder. */
  public static void main(String[] args) throws IOException {
    try (ZipFile jar = new ZipFile(args[0])) {
      for (ZipEntry entry : Collections.list(jar.entries())) {
        if (entry.getName().endsWith(".class") && !entry.getName().startsWith("META-INF/")) {
          Path file = Path.of(args[1], entry.getName());
          Files.createDirectories(file.getParent());
          Files.write(file, newer(new ClassReader(jar.getInputStream(entry))));
        }
      }
    }
  }

  /** What the newer format asks for beside its number are stack map frames (JVMS 4.7.4). */
  private static byte[] newer(ClassReader old) {
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_FRAMES);
    old.accept(
        new ClassVisitor(Opcodes.ASM9, writer) {
          @Override
          public void visit(
              int version, int access, String name, String generic, String base, String[] faces) {
            super.visit(Opcodes.V1_8, access, name, generic, base, faces);
          }
        },
        0);
    return writer.toByteArray();
  }
}
