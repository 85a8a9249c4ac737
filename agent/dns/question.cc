#include "agent/dns/question.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <span>
#include <utility>
#include <vector>

#include "agent/dns/name.h"
#include "base/core/text.h"

namespace conclave::dns {
namespace {

using Labels = std::vector<std::string>;

/// The service whose instances are the name servers.
constexpr std::string_view server_service = "consul";

constexpr std::array<std::string_view, 8> keywords = {"service", "connect", "virtual", "ingress",
                                                      "node",    "query",   "addr",    "pick"};

/// The keywords that have names below them. The first two take RFC 2782 names.
constexpr std::array<std::string_view, 5> branches = {"service", "pick", "node", "query", "addr"};

Labels lower_labels(std::string_view name) {
  Labels labels;
  for (const std::string_view label : labels_of(name)) labels.push_back(to_lower_ascii(label));
  return labels;
}

std::string join(const Labels& labels, std::size_t begin, std::size_t end) {
  std::string text;
  for (std::size_t i = begin; i < end; ++i) {
    if (i > begin) text += '.';
    text += labels[i];
  }
  return text;
}

bool has_selector(const Asked& asked) {
  return !asked.selection.port.empty() || !asked.selection.zone.empty();
}

/// Reads pairs of a value and its kind, such as "dc1.dc" and "http.port", up to the domain.
bool read_pairs(const Labels& labels, std::size_t begin, Asked& asked) {
  if ((labels.size() - begin) % 2 != 0) return false;
  for (std::size_t i = begin; i < labels.size(); i += 2) {
    const std::string& kind = labels[i + 1];
    if (kind == "dc") {
      asked.datacenter = labels[i];
    } else if (kind == "port") {
      asked.selection.port = labels[i];
    } else if (kind == "zone") {
      asked.selection.zone = labels[i];
    } else if ((kind != "ns" && kind != "ap") || labels[i] != "default") {
      return false;
    }
  }
  return true;
}

/// Reads the labels between keyword and domain: none, a datacenter, or pairs. False if they are not
/// valid.
bool read_place(const Labels& labels, std::size_t begin, Asked& asked) {
  if (labels.size() - begin != 1) return read_pairs(labels, begin, asked);
  asked.datacenter = labels[begin];
  return true;
}

bool is_rfc2782(const Labels& labels, std::size_t count) {
  return count == 2 && labels[0].starts_with('_') && labels[1].starts_with('_');
}

void read_service(const Labels& labels, std::size_t count, Asked& asked) {
  if (count == 0) return;
  asked.kind = Asked::Kind::service;
  if (is_rfc2782(labels, count)) {
    asked.name = labels[0].substr(1);
    if (labels[1] != "_tcp") asked.selection.tag = labels[1].substr(1);
    return;
  }
  asked.name = labels[count - 1];
  asked.selection.tag = join(labels, 0, count - 1);
}

void read_prepared_query(const Labels& labels, std::size_t count, Asked& asked) {
  if (count == 0) return;
  asked.kind = Asked::Kind::query;
  const bool rfc2782 =
      count >= 2 && labels[0].starts_with('_') && labels[count - 1].starts_with('_');
  asked.name = rfc2782 ? join(labels, 0, count - 1).substr(1) : join(labels, 0, count);
}

void read_address(const Labels& labels, std::size_t count, Asked& asked) {
  if (count != 1) return;
  const auto bytes = decode_hex(labels[0]);
  if (!bytes || (bytes->size() != 4 && bytes->size() != 16)) return;
  asked.kind = Asked::Kind::address;
  asked.address = *bytes;
  asked.name = address_from_bytes(*bytes);
}

/// Parses "4.3.2.1.in-addr.arpa" and 32 hex digits before "ip6.arpa".
void read_reverse(const Labels& labels, Asked& asked) {
  const std::size_t count = labels.size();
  if (count < 2 || labels[count - 1] != "arpa") return;
  std::string bytes;
  if (labels[count - 2] == "in-addr" && count == 6) {
    for (std::size_t i = 4; i-- > 0;) {
      const auto number = parse_u64(labels[i]);
      if (!number || *number > 255) return;
      bytes += static_cast<char>(*number);
    }
  } else if (labels[count - 2] == "ip6" && count == 34) {
    std::string hex;
    for (std::size_t i = 32; i-- > 0;) hex += labels[i];
    const auto decoded = decode_hex(hex);
    if (!decoded || decoded->size() != 16) return;
    bytes = *decoded;
  } else {
    return;
  }
  asked.kind = Asked::Kind::reverse;
  asked.address = bytes;
  asked.name = address_from_bytes(bytes);
}

/// True for an empty non-terminal: a name that is the end of a valid name. NXDOMAIN would tell a
/// resolver that nothing exists below it (RFC 8020). Of the names that depend on data, only those
/// of this datacenter are recognised.
bool is_branch(const Labels& labels, const std::string& datacenter) {
  std::size_t at = 0;
  const auto skip = [&](auto names) {
    const bool is_next = at < labels.size() && std::ranges::count(names, labels[at]) > 0;
    if (is_next) ++at;
    return is_next;
  };
  using Names = std::initializer_list<std::string_view>;
  const bool is_protocol = skip(Names{"_tcp"});
  if (skip(is_protocol ? std::span(branches).first(2) : std::span(branches))) {
    Asked ignored;
    return read_place(labels, at, ignored);
  }
  // The end of a name with a port or a zone, which may begin with the kind of a pair.
  if (const std::size_t odd = labels.size() % 2; at == 0 && !labels.empty()) {
    Asked end;
    const bool is_kind = odd == 1 && (labels[0] == "port" || labels[0] == "zone");
    const bool is_valid =
        (odd == 0 || is_kind || labels[0] == "dc") && read_pairs(labels, odd, end);
    if (is_valid && (is_kind || has_selector(end))) return true;
  }
  skip(Names{datacenter});
  skip(Names{"dc"});
  return at == labels.size();
}

/// Reads the name of a service with a port or a zone. That may be called "query" or "node", so the
/// last keyword is not always the one that counts. False for other names.
bool read_selected_service(const Labels& labels, const std::string& datacenter, Asked& asked) {
  if (labels.empty() || labels.back() == datacenter) return false;
  for (std::size_t pairs = 2; pairs < labels.size(); pairs += 2) {
    const std::size_t at = labels.size() - pairs - 1;
    if (labels[at] != "service" && labels[at] != "pick") continue;
    Asked read = asked;
    if (!read_pairs(labels, at + 1, read) || !has_selector(read)) return false;
    read_service(labels, at, read);
    read.selection.picks = labels[at] == "pick";
    asked = std::move(read);
    return true;
  }
  return false;
}

void read_ours(const Labels& labels, Type type, const std::string& datacenter, Asked& asked) {
  if (read_selected_service(labels, datacenter, asked)) return;
  for (std::size_t i = labels.size(); i-- > 0;) {
    const std::string& label = labels[i];
    // Consul does not know "pick", so there may be a datacenter of that name.
    const bool is_datacenter = label == "pick" && label == datacenter;
    if (!is_datacenter && std::ranges::find(keywords, label) != keywords.end()) {
      if (!read_place(labels, i + 1, asked) || has_selector(asked)) return;
      if (label == "service" || label == "pick") read_service(labels, i, asked);
      asked.selection.picks = label == "pick";
      if (label == "node" && i > 0) {
        asked.kind = Asked::Kind::node;
        asked.name = join(labels, 0, i);
      }
      if (label == "query") read_prepared_query(labels, i, asked);
      if (label == "addr") read_address(labels, i, asked);
      return;
    }
    // RFC 2782 names without the word "service".
    if (type == Type::srv && label.starts_with('_')) {
      if (read_place(labels, i + 1, asked)) read_service(labels, i + 1, asked);
      return;
    }
  }
}

}  // namespace

std::optional<Zone> Zone::from(const DnsOptions& options) {
  auto domain = name_from_text(options.domain);
  if (!domain || domain->size() == 1) return std::nullopt;
  Zone zone{.domain = std::move(*domain),
            .alt_domain = std::nullopt,
            .datacenter = to_lower_ascii(options.datacenter),
            .preferred_zone = options.preferred_zone};
  if (!options.alt_domain.empty()) {
    zone.alt_domain = name_from_text(options.alt_domain);
    if (!zone.alt_domain || zone.alt_domain->size() == 1) return std::nullopt;
  }
  return zone;
}

Asked read_question(const Query& query, const Zone& zone) {
  Asked asked;
  auto at = find_domain(query.name, zone.domain);
  if (zone.alt_domain) {
    // If one domain is below the other, the longer one is meant.
    const auto other = find_domain(query.name, *zone.alt_domain);
    if (!at || (other && *other < *at)) at = other;
  }
  if (!at) {
    if (query.type == Type::ptr || query.type == Type::any) {
      read_reverse(lower_labels(query.name), asked);
      // The answer uses the primary domain.
      asked.domain = zone.domain;
    }
    return asked;
  }
  asked.domain = query.name.substr(*at);
  asked.kind = Asked::Kind::nothing;
  switch (query.type) {
    case Type::soa:
    case Type::ns:
      asked.kind = Asked::Kind::zone;
      asked.name = server_service;
      return asked;
    case Type::axfr:
    case Type::ixfr:
      asked.kind = Asked::Kind::transfer;
      return asked;
    default:
      break;
  }
  std::string before = query.name.substr(0, *at);
  before += '\0';
  const Labels labels = lower_labels(before);
  read_ours(labels, query.type, zone.datacenter, asked);
  const bool names_nothing = asked.kind == Asked::Kind::nothing ||
                             (asked.kind == Asked::Kind::service && asked.name == "_tcp");
  if (names_nothing && is_branch(labels, zone.datacenter)) asked.kind = Asked::Kind::branch;
  const bool is_here = asked.datacenter.empty() || asked.datacenter == zone.datacenter;
  if (asked.kind == Asked::Kind::service && is_here && asked.selection.zone.empty()) {
    asked.selection.zone = zone.preferred_zone;
  }
  return asked;
}

std::optional<Subject> subject_of(const Asked& asked, const Zone& zone) {
  const std::string elsewhere = asked.datacenter == zone.datacenter ? "" : asked.datacenter;
  switch (asked.kind) {
    case Asked::Kind::zone:
    case Asked::Kind::service:
      return Subject{Subject::Kind::service, asked.name, elsewhere};
    case Asked::Kind::node:
      return Subject{Subject::Kind::node, asked.name, elsewhere};
    case Asked::Kind::query:
      return Subject{Subject::Kind::query, asked.name, elsewhere};
    case Asked::Kind::reverse:
      return Subject{Subject::Kind::owner, asked.name};
    case Asked::Kind::outside:
    case Asked::Kind::nothing:
    case Asked::Kind::branch:
    case Asked::Kind::transfer:
    case Asked::Kind::address:
      return std::nullopt;
  }
  return std::nullopt;
}

}  // namespace conclave::dns
