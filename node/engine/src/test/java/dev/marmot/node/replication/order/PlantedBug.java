package dev.marmot.node.replication.order;

import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import java.util.Set;
import org.slf4j.LoggerFactory;

/**
 * Leaves out the rule that {@code -Dmarmot.planted.bug} names. {@code scripts/torture --plant}
 * compiles this class and adds it to the class path of its nodes.
 */
public final class PlantedBug implements ProtocolRules.Omissions {
  @Override
  public Set<Rule> rules() {
    Rule rule = Rule.valueOf(System.getProperty("marmot.planted.bug"));
    LoggerFactory.getLogger(PlantedBug.class)
        .atWarn()
        .addKeyValue("rule", rule)
        .log("a bug is planted: this node damages data on purpose");
    return Set.of(rule);
  }
}
