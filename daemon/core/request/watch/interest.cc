#include "daemon/core/request/watch/interest.h"

#include "base/core/text.h"

namespace conclave::daemon {

Interest wait_for(TopicKind kind, std::string_view name) {
  return {.topics = {{kind, to_lower_ascii(name)}}, .key_prefixes = {}};
}

Interest wait_for_tables(std::initializer_list<TopicKind> kinds) {
  Interest interest;
  for (const TopicKind kind : kinds) interest.topics.push_back({kind, ""});
  return interest;
}

}  // namespace conclave::daemon
