package dev.marmot.node.reference;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A document of which parts are made from the code. Immutable. */
public record ReferencePage(Path file) {
  private static final String HOW_TO_WRITE =
      "%s is not what the code says; write it anew with"
          + " mvn -q -pl node/app -am test -Dtest='*ReferenceTest' -Dreference.write=true"
          + " -Dsurefire.failIfNoSpecifiedTests=false";

  public static ReferencePage of(String name) {
    return new ReferencePage(Path.of("docs", "reference", name));
  }

  /** Checks one part of the page, or writes it when that was asked for. */
  public void hasPart(String part, String made) {
    String begin = "<!-- made from the code: " + part + " -->\n";
    String end = "\n<!-- end of " + part + " -->";
    String page = SourceTree.read(file);
    int from = page.indexOf(begin) + begin.length();
    int to = page.indexOf(end);
    assertThat(page).as("%s", file).contains(begin, end);
    String whole = page.substring(0, from) + "\n" + made.strip() + "\n" + page.substring(to);
    if (Boolean.getBoolean("reference.write")) {
      SourceTree.write(file, whole);
    } else {
      assertThat(page).as(HOW_TO_WRITE, file).isEqualTo(whole);
    }
  }

  /** The cells of all rows whose first cell fits, without the quotes of code. */
  public List<List<String>> rows(String firstCell) {
    return SourceTree.read(file)
        .lines()
        .filter(line -> line.startsWith("| "))
        .map(ReferencePage::cells)
        .filter(cells -> cells.get(0).matches(firstCell))
        .toList();
  }

  private static List<String> cells(String line) {
    return Pattern.compile(" \\| ?")
        .splitAsStream(line.substring(2))
        .map(cell -> cell.replace("`", "").strip())
        .toList();
  }

  /** A row of a table. */
  public static String row(String... cells) {
    return Stream.of(cells)
        .map(cell -> cell.replace("|", "\\|").replace("\n", " "))
        .reduce("|", (line, cell) -> line + " " + cell + " |");
  }
}
