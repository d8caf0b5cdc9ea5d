package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;

/** A real browser without a screen. Confined to the test's thread. */
final class Browser implements AutoCloseable {
  static final Duration SOON = Duration.ofSeconds(60);

  private static final Path PICTURES = Path.of("target", "screenshots");

  private final ChromeDriver driver;

  Browser(int width, boolean dark) {
    ChromeOptions options =
        new ChromeOptions()
            .addArguments(
                "--headless=new",
                "--disable-dev-shm-usage",
                "--disable-background-networking",
                "--disable-component-update")
            .setBinary(program("chromium"));
    if (System.getProperty("user.name").equals("root")) {
      options.addArguments("--no-sandbox"); // else it does not start
    }
    if (dark) {
      options.addArguments("--force-dark-mode", "--blink-settings=preferredColorScheme=0");
    }
    driver =
        new ChromeDriver(
            new ChromeDriverService.Builder()
                .usingDriverExecutable(program("chromedriver"))
                .build(),
            options);
    driver.manage().window().setSize(new Dimension(width, 1_000));
  }

  private static File program(String name) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator))
        .map(folder -> new File(folder, name))
        .filter(File::canExecute)
        .findFirst()
        .orElseThrow(
            () -> new IllegalStateException("cannot test the page: " + name + " is missing"));
  }

  Browser open(String address) {
    driver.get(address);
    return this;
  }

  /** What the page shows in an element; empty while it is not there. */
  String text(String selector) {
    return texts(selector).stream().findFirst().orElse("").strip();
  }

  /** Waits until an element has a text. */
  void shows(String selector, String text) {
    await(selector + " shows " + text)
        .atMost(SOON)
        .pollDelay(Duration.ZERO)
        .untilAsserted(() -> assertThat(text(selector)).contains(text));
  }

  WebElement find(String selector) {
    return driver.findElement(By.cssSelector(selector));
  }

  /** Waits for an element, and clicks it where no notice covers it. */
  void click(String selector) {
    await(selector).atMost(SOON).pollDelay(Duration.ZERO).until(() -> count(selector) > 0);
    reveal(selector);
    find(selector).click();
  }

  /** Scrolls an element to the middle of the window. */
  void reveal(String selector) {
    var unused =
        driver.executeScript("arguments[0].scrollIntoView({block: 'center'})", find(selector));
  }

  /** Whether the middle of an element is in the window, and nothing covers it. */
  boolean isOnScreen(String selector) {
    return Objects.equals(
        true,
        driver.executeScript(
            "const box = arguments[0].getBoundingClientRect(); return arguments[0].contains("
                + "document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2))",
            find(selector)));
  }

  int count(String selector) {
    return driver.findElements(By.cssSelector(selector)).size();
  }

  /** Drags one element onto another, as a mouse does; the second time: a picture ends it. */
  void drag(String from, String to, String picture) throws IOException {
    new Actions(driver)
        .clickAndHold(find(from))
        .moveByOffset(5, 5)
        .moveToElement(find(to))
        .perform();
    picture(picture);
    new Actions(driver).release().dragAndDrop(find(from), find(to)).perform();
  }

  /** The whole page, kept for people. */
  void picture(String name) throws IOException {
    Files.createDirectories(PICTURES);
    byte[] image = driver.getScreenshotAs(OutputType.BYTES);
    Files.write(PICTURES.resolve(name + ".png"), image);
  }

  /** All texts that the page shows in such elements. */
  List<String> texts(String selector) {
    Object found =
        driver.executeScript(
            "return [...document.querySelectorAll(arguments[0])].map(one => one.innerText)",
            selector);
    return ((List<?>) Objects.requireNonNull(found)).stream().map(String::valueOf).toList();
  }

  /** Runs JavaScript in the page. */
  String script(String code) {
    return String.valueOf(driver.executeScript(code));
  }

  /** As high as the page. */
  void unfold() {
    Object height = driver.executeScript("return document.documentElement.scrollHeight");
    int width = driver.manage().window().getSize().width;
    driver
        .manage()
        .window()
        .setSize(new Dimension(width, ((Number) Objects.requireNonNull(height)).intValue() + 150));
  }

  /** What keeps people with a keyboard or a screen reader from using it. */
  List<?> barriers() throws IOException {
    String file =
        "/META-INF/resources/webjars/axe-core/%s/axe.min.js"
            .formatted(System.getProperty("axe.version"));
    try (InputStream in = Objects.requireNonNull(Browser.class.getResourceAsStream(file), file)) {
      Object unused = driver.executeScript(new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }
    Object found =
        driver.executeAsyncScript(
            "const done = arguments[0]; axe.run().then(r => done(r.violations.map("
                + "v => v.id + ': ' + v.nodes.map(n => n.target + ' ' + n.failureSummary))))");
    return (List<?>) Objects.requireNonNull(found);
  }

  @Override
  public void close() {
    driver.quit();
  }
}
