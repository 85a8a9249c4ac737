#include "daemon/cluster/members/node_names.h"

#include "daemon/core/tables/members.h"

namespace conclave::daemon {
namespace {

constexpr std::size_t known_max = 256;

}  // namespace

void NodeNames::meet(const std::string& id, const std::string& name) {
  if (known_.size() >= known_max && !known_.contains(id)) known_.clear();
  known_[id] = name;
}

std::string NodeNames::name_of(const std::string& id) {
  const ReadSnapshot snapshot = reader_.open();
  const auto known = known_.find(id);
  if (known != known_.end()) {
    const auto member = find_member(snapshot.rows(), known->second);
    if (member && member->id == id) return member->name;
  }
  std::string name = known == known_.end() ? id : known->second;
  visit_members(snapshot.rows(), [&](const api::Member& member) {
    if (member.id == id) name = member.name;
    return member.id != id;
  });
  if (name != id) meet(id, name);
  return name;
}

}  // namespace conclave::daemon
