package dev.marmot.node.feed.event;

import java.nio.charset.Charset;

/**
 * Where events come from. Immutable.
 *
 * @param cluster its name
 * @param history the life of that cluster to which positions belong
 * @param charset of the texts in its files
 */
public record FeedSource(String cluster, String history, Charset charset) {}
