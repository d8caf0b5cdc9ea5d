package dev.marmot.node.common.trust;

import dev.marmot.raft.file.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A users file: a line {@code name:role:hash} for each. Immutable. */
public record Users(List<User> all) {
  public static final Users NONE = new Users(List.of());

  public Users {
    all = List.copyOf(all);
  }

  /**
   * Reads a file, again whenever it changes.
   *
   * @throws IllegalArgumentException when it cannot be used; says why
   */
  public static Watched<Users> watch(Path file) {
    return new Watched<>(List.of(file), texts -> parse(texts.get(0)));
  }

  /** Empty lines and those that begin with # say nothing. */
  public static Users parse(String text) {
    Map<String, User> users = new LinkedHashMap<>();
    List<String> lines = text.replace("\uFEFF", "").lines().map(String::strip).toList();
    for (int i = 0; i < lines.size(); i++) {
      if (lines.get(i).isEmpty() || lines.get(i).startsWith("#")) {
        continue;
      }
      try {
        User user = user(lines.get(i).split(":", -1));
        if (users.put(user.name(), user) != null) {
          throw new IllegalArgumentException(user + " is listed twice");
        }
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("line " + (i + 1) + ": " + e.getMessage(), e);
      }
    }
    return new Users(List.copyOf(users.values()));
  }

  private static User user(String[] fields) {
    return Stream.of(Role.values())
        .filter(role -> fields.length == 3 && role.toString().equals(fields[1]))
        .map(role -> new User(fields[0], role, fields[2]))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "must be name:role:hash, with viewer, operator or admin as the role"));
  }

  public Optional<User> named(String name) {
    return all.stream().filter(user -> user.name().equals(name)).findFirst();
  }

  /** With one more, who takes the place of one with the same name. */
  public Users with(User user) {
    return new Users(Stream.concat(without(user.name()).all.stream(), Stream.of(user)).toList());
  }

  public Users without(String name) {
    return new Users(all.stream().filter(user -> !user.name().equals(name)).toList());
  }

  /** Replaces a file whole. */
  public void write(Path file) throws IOException {
    String text =
        all.stream()
            .map(user -> user.name() + ":" + user.role() + ":" + user.hash() + "\n")
            .collect(Collectors.joining());
    DurableFile.write(file, text.getBytes(StandardCharsets.UTF_8));
  }
}
