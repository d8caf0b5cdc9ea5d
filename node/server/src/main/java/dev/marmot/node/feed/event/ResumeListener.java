package dev.marmot.node.feed.event;

/** A consumer of the feed that also wants to know where it could resume. */
public interface ResumeListener {
  /**
   * Every event up to this place has been handed over, and none after it. Called before the first
   * event, unless a snapshot comes first, and also when the filter lets nothing through.
   */
  void reached(FeedStart.After place);
}
