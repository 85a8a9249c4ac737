#include "daemon/core/tables/zookeeper/nodes.h"

#include <utility>

#include "daemon/core/tables/key.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon::zookeeper {

std::string summary_key() { return table_key(Table::zookeeper_summary); }
std::string node_key(std::string_view locator) { return table_key(Table::znodes).append(locator); }
std::string data_key(std::string_view locator) {
  return table_key(Table::znode_data).append(locator);
}

TreeSummary read_summary(const ReadRows& rows) {
  return read_row<TreeSummary>(rows, summary_key()).value_or(TreeSummary{});
}

std::optional<NodeRow> find_node_at(const ReadRows& rows, std::string_view locator) {
  return read_row<NodeRow>(rows, node_key(locator));
}

std::string_view data_at(const ReadRows& rows, std::string_view locator) {
  return read_row<NodeData>(rows, data_key(locator)).value_or(NodeData{}).bytes;
}

void visit_children(const ReadRows& rows, std::string_view path,
                    FunctionRef<bool(std::string_view name)> visit, std::string_view after) {
  const std::string prefix = node_key(children_locator(path));
  const std::string from =
      after.empty() ? prefix : node_key(locator_of(child_path(path, after))) + '\0';
  if (!from.starts_with(prefix)) return;
  rows.scan_prefix_from(prefix, from, [&](std::string_view key, std::string_view row) {
    const std::string_view name = key.substr(prefix.size());
    if (name.size() <= located_name_bytes_max) return visit(name);
    return visit(decode_row<NodeRow>(row).long_name);
  });
}

std::uint64_t count_descendants(const ReadRows& rows, std::string_view path) {
  if (children_locator(path) == children_locator("/")) return read_summary(rows).nodes - 1;
  std::uint64_t count = 0;
  for (std::vector<std::string> parents{std::string(path)}; !parents.empty();) {
    const std::string parent = std::move(parents.back());
    parents.pop_back();
    const std::string prefix = node_key(children_locator(parent));
    rows.scan_prefix(prefix, [&](std::string_view key, std::string_view row) {
      const auto node = decode_row<NodeRow>(row);
      const std::string_view name =
          node.long_name.empty() ? key.substr(prefix.size()) : node.long_name;
      if (node.state.children != 0) parents.push_back(child_path(parent, name));
      ++count;
      return true;
    });
  }
  return count;
}

}  // namespace conclave::daemon::zookeeper
