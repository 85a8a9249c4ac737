#include "daemon/core/read/prepared_query_read.h"

#include <algorithm>
#include <utility>

#include "base/core/text.h"
#include "base/core/uuid.h"
#include "daemon/core/read/query_template.h"
#include "daemon/core/tables/meta.h"
#include "daemon/core/tables/prepared_queries.h"

namespace conclave::daemon {

namespace {

bool has_all(const api::StringMap& has, const api::StringMap& wanted) {
  return std::ranges::all_of(wanted, [&](const auto& pair) {
    const auto found = has.find(pair.first);
    return found != has.end() && found->second == pair.second;
  });
}

bool has_tag(const api::NodeService& service, std::string_view wanted) {
  return std::ranges::any_of(
      service.tags, [&](const std::string& tag) { return equal_ignoring_case(tag, wanted); });
}

bool has_wanted_tags(const api::NodeService& service, const std::vector<std::string>& tags) {
  return std::ranges::all_of(tags, [&](std::string_view tag) {
    return tag.starts_with('!') ? !has_tag(service, tag.substr(1)) : has_tag(service, tag);
  });
}

bool is_healthy(const StoredEntry& entry, const api::ServiceQuery& query) {
  return std::ranges::all_of(entry.checks, [&](StoredRow<api::HealthCheck> check) {
    const std::string_view id = check.text<&api::HealthCheck::check_id>();
    if (std::ranges::find(query.ignore_check_ids, id) != query.ignore_check_ids.end()) return true;
    const std::string_view status = check.text<&api::HealthCheck::status>();
    return query.only_passing ? status == "passing" : status != "critical";
  });
}

/// Whether instance and node are as the query wants them. Most want nothing.
bool is_wanted(const StoredEntry& entry, const api::ServiceQuery& query) {
  if (!query.node_meta.empty() && !has_all(entry.node.read().meta, query.node_meta)) return false;
  if (query.service_meta.empty() && query.tags.empty()) return true;
  const api::NodeService service = entry.service.read();
  return has_all(service.meta, query.service_meta) && has_wanted_tags(service, query.tags);
}

std::string_view node_of(const StoredEntry& entry) { return entry.node.text<&api::Node::node>(); }

template <class T>
void shuffle(std::vector<T>& elements, Rng& rng) {
  for (std::size_t left = elements.size(); left > 1; --left) {
    std::swap(elements[left - 1], elements[rng.below(left)]);
  }
}

/// From which node the entries are looked at; "" = from none.
std::string viewpoint_of(const ReadRows& rows, const api::ServiceQuery& query,
                         const QueryExecution& how) {
  Viewpoint from = how.from;
  if (from.near.empty()) from.near = query.near;
  if (from.near == "_agent") from.near = how.agent_node;
  return from.node(rows);
}

/// The node itself comes first, also where nothing is known of distances. As in Consul only if it
/// is among the first ten.
void put_first(std::vector<StoredEntry>& entries, std::string_view node) {
  constexpr std::size_t depth = 10;
  for (std::size_t i = 0; i < std::min(entries.size(), depth); ++i) {
    if (!equal_ignoring_case(node_of(entries[i]), node)) continue;
    return std::swap(entries[0], entries[i]);
  }
}

}  // namespace

std::uint64_t query_index(const ReadRows& rows) {
  return std::max<std::uint64_t>(read_meta(rows).queries_index, 1);
}

QueryListing list_queries(const ReadRows& rows) {
  QueryListing found{.queries = {}, .index = query_index(rows)};
  visit_queries(rows, [&](const api::PreparedQuery& query) {
    found.queries.push_back(query);
    return true;
  });
  return found;
}

QueryListing read_query(const ReadRows& rows, std::string_view id) {
  QueryListing found{.queries = {}, .index = query_index(rows)};
  if (auto query = find_query(rows, id)) found.queries.push_back(std::move(*query));
  return found;
}

Result<std::optional<api::PreparedQuery>> resolve_query(const ReadRows& rows,
                                                        std::string_view id_or_name) {
  // "" would be the template without a name.
  if (id_or_name.empty()) return std::nullopt;
  auto query = is_uuid(id_or_name) ? find_query(rows, id_or_name) : std::nullopt;
  if (!query) {
    auto ref = find_query_name(rows, id_or_name);
    if (!ref) ref = find_query_template(rows, id_or_name);
    if (ref) query = find_query(rows, ref->id);
  }
  if (!query || !query->is_template()) return query;
  CONCLAVE_TRY_ASSIGN(auto rendered, render_query(*query, id_or_name));
  return rendered;
}

std::vector<StoredEntry> execute_query(const ReadRows& rows, const api::ServiceQuery& query,
                                       const QueryExecution& how, Rng& rng) {
  std::vector<StoredEntry> entries;
  if (query.connect || how.connect) return entries;
  list_health(rows, query.service, {}, false, [&](StoredEntry&& entry) {
    if (is_healthy(entry, query) && is_wanted(entry, query)) entries.push_back(std::move(entry));
  });
  shuffle(entries, rng);
  if (const std::string node = viewpoint_of(rows, query, how); !node.empty()) {
    sort_by_distance(rows, node, entries, node_of);
    put_first(entries, node);
  }
  const auto limit = static_cast<std::size_t>(std::max<std::int64_t>(how.limit, 0));
  if (limit > 0 && entries.size() > limit)
    entries.erase(entries.begin() + static_cast<std::ptrdiff_t>(limit), entries.end());
  return entries;
}

}  // namespace conclave::daemon
