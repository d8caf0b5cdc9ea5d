import com.sun.net.httpserver.HttpServer;
import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import liquibase.Liquibase;
import liquibase.database.jvm.JdbcConnection;
import liquibase.resource.ClassLoaderResourceAccessor;
import org.flywaydb.core.Flyway;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;

/** Migrates the database at a JDBC URL, then serves it on a loopback port: {@code URL PORT}. */
public class Library {
  @Entity(name = "author")
  public static class Author {
    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    Integer id;

    String name;
    String country;
  }

  @Entity(name = "book")
  public static class Book {
    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    Integer id;

    String title;
    Integer pages;
    @ManyToOne Author author;
  }

  /** No migration creates this table. */
  @Entity(name = "review")
  public static class Review {
    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    Integer id;

    String verdict;
    @ManyToOne Book book;
  }

  public static void main(String[] args) throws Exception {
    String url = args[0];
    List<String> migrations = migrate(url);
    hibernate(url, "update").close();
    SessionFactory sessions = hibernate(url, "validate");

    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(args[1])), 0);
    route(server, "/migrations", query -> migrations);
    route(server, "/write", batch -> sessions.fromTransaction(session -> write(session, batch)));
    route(server, "/reviews", query -> sessions.fromTransaction(Library::reviews));
    server.start();
  }

  /** Returns what each tool found to do at this start. */
  private static List<String> migrate(String url) throws Exception {
    Flyway flyway = Flyway.configure().dataSource(url, null, null).load();
    int executed = flyway.migrate().migrationsExecuted;
    var connection = new JdbcConnection(DriverManager.getConnection(url));
    try (var liquibase =
        new Liquibase("db/changelog/books.yaml", new ClassLoaderResourceAccessor(), connection)) {
      int before = liquibase.getDatabase().getRanChangeSetList().size();
      liquibase.update("");
      return List.of(
          "Flyway executed " + executed + ", now at " + flyway.info().current().getVersion(),
          "Liquibase found " + before + " change sets done");
    }
  }

  private static SessionFactory hibernate(String url, String schemaAction) {
    return new Configuration()
        .addAnnotatedClass(Author.class)
        .addAnnotatedClass(Book.class)
        .addAnnotatedClass(Review.class)
        .setProperty("hibernate.connection.url", url)
        .setProperty("hibernate.hbm2ddl.auto", schemaAction)
        .buildSessionFactory();
  }

  private static List<String> write(Session session, String batch) {
    List<Review> reviews = new ArrayList<>();
    for (String animal : List.of("marmot", "beaver", "otter")) {
      var author = new Author();
      author.name = "Friend of the " + animal + " " + batch;
      session.persist(author);
      var book = new Book();
      book.title = "The " + animal + " " + batch;
      book.author = author;
      session.persist(book);
      var review = new Review();
      review.verdict = "good";
      review.book = book;
      session.persist(review);
      reviews.add(review);
    }
    reviews.get(0).book.pages = 321;
    reviews.get(1).verdict = "too long";
    session.remove(reviews.get(2));
    return reviews.stream().map(Library::describe).toList();
  }

  private static List<String> reviews(Session session) {
    return session.createSelectionQuery("from review order by id", Review.class).list().stream()
        .map(Library::describe)
        .toList();
  }

  private static String describe(Review review) {
    Book book = review.book;
    return String.join(
        "\t",
        "review#" + review.id,
        review.verdict,
        "book#" + book.id,
        book.title + ", pages: " + book.pages,
        "author#" + book.author.id,
        book.author.name);
  }

  private static void route(HttpServer server, String path, Function<String, List<String>> lines) {
    server.createContext(
        path,
        exchange -> {
          int status = 200;
          String body;
          try {
            body = String.join("\n", lines.apply(exchange.getRequestURI().getQuery()));
          } catch (RuntimeException e) {
            status = 500;
            body = e.toString();
          }
          exchange.sendResponseHeaders(status, 0);
          try (var out = exchange.getResponseBody()) {
            out.write(body.getBytes(StandardCharsets.UTF_8));
          }
        });
  }
}
