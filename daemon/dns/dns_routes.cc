#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "agent/dns/finding_record.h"
#include "base/core/text.h"
#include "daemon/access/prepared_queries.h"
#include "daemon/dns/look.h"
#include "daemon/dns/store_directory.h"
#include "daemon/http/read.h"
#include "daemon/http/routes.h"
#include "daemon/read/prepared_query_read.h"
#include "daemon/state/state_machine.h"
#include "daemon/tables/meta.h"
#include "daemon/tables/topic_index.h"

namespace conclave::daemon {
namespace {

using Kind = dns::Subject::Kind;

/// What the result of a prepared query depends on.
struct Sight {
  std::string service;  ///< "" if there is no such query.
  bool distances = false;
};

Sight sight_of(const std::optional<api::PreparedQuery>& query) {
  if (!query) return {};
  return {.service = query->service.service, .distances = !query->service.near.empty()};
}

struct LookUp {
  static constexpr ReadStyle style{};
  dns::Subject subject;
  std::string agent_node;
  std::uint32_t part = 0;
  Sight sight;  ///< For a prepared query: as it was when the request arrived.

  Interest interest() const {
    switch (subject.kind) {
      case Kind::service:
        return wait_for(TopicKind::service, subject.name);
      case Kind::node:
        return wait_for(TopicKind::node, subject.name);
      case Kind::query: {
        // A change of the query itself also ends the wait.
        Interest interest = wait_for_tables({TopicKind::queries});
        interest.topics.push_back({TopicKind::service, to_lower_ascii(sight.service)});
        if (sight.distances) interest.topics.push_back({TopicKind::coordinates, ""});
        return interest;
      }
      case Kind::owner:
        return wait_for_tables({TopicKind::nodes, TopicKind::services});
    }
    return {};
  }

  std::uint64_t index(const PermittedRows& rows) const {
    switch (subject.kind) {
      case Kind::service:
        return service_index(rows, subject.name);
      case Kind::node:
        return node_index(rows, subject.name);
      case Kind::query: {
        const Sight now = sight_of(resolve_query(rows.all(), subject.name).value_or(std::nullopt));
        const std::uint64_t distances = now.distances ? read_meta(rows).coordinates_index : 0;
        return std::max({query_index(rows), service_index(rows, now.service), distances});
      }
      case Kind::owner: {
        const Meta meta = read_meta(rows);
        return std::max(meta.nodes_index, meta.services_index);
      }
    }
    return 0;
  }

  Evaluation operator()(const PermittedRows& rows, ListOutput& output) const {
    // Everybody who shares this result gets the same order. DNS shuffles it for each answer.
    Rng rng(stored_revision(rows));
    dns::Finding finding = look_up(rows, subject, agent_node, rng);
    if (auto* found = std::get_if<dns::ServiceFinding>(&finding.what)) take_part(*found, part);
    output.text() = dns::encode_finding(finding);
    return {.index = index(rows), .form = Form::binary};
  }
};

template <Kind kind>
Task<api::Response> look(ServerContext* context, Requester requester, api::Request request,
                         std::string name) {
  if (name.empty()) return refused(ErrorCode::bad_request, "Missing name");
  LookUp query{.subject = {kind, to_lower_ascii(name)}, .agent_node = {}, .sight = {}};
  const auto part = parse_u64(request.parameter("part").value_or("0"));
  if (!part || *part >= dns::parts) return refused(ErrorCode::bad_request, "Invalid part");
  query.part = static_cast<std::uint32_t>(*part);
  if constexpr (kind == Kind::query) {
    query.agent_node = requester.node;
    const auto resolved = resolve_prepared_query(*context, query.subject.name);
    if (resolved) query.sight = sight_of(resolved->query);
    // Requests are shared if their parameters are equal, but the result depends on the node.
    request.query.push_back({"node", query.agent_node});
  }
  return serve_read(context, std::move(requester), std::move(request), std::move(query));
}

/// Asked by nodes of the cluster, for everybody who may ask their DNS, with a token of theirs.
constexpr Endpoint dns_endpoints[] = {
    {api::Method::get, "/v1/internal/dns/service/", look<Kind::service>, Permission::parts},
    {api::Method::get, "/v1/internal/dns/node/", look<Kind::node>, Permission::parts},
    {api::Method::get, "/v1/internal/dns/query/", look<Kind::query>, Permission::parts},
    {api::Method::get, "/v1/internal/dns/owner/", look<Kind::owner>, Permission::parts},
};

}  // namespace

void add_dns_routes(api::Router& router, ServerContext& context) {
  add_endpoints(router, context, dns_endpoints);
}

}  // namespace conclave::daemon
