#pragma once

/// The paths of nodes, and the order in which nodes are stored.

#include <cstddef>
#include <string>
#include <string_view>

namespace conclave::api::zookeeper {

inline constexpr std::string_view config_path = "/zookeeper/config";
/// These always exist. Parents come first.
inline constexpr std::string_view system_paths[] = {"/", "/zookeeper", config_path,
                                                    "/zookeeper/quota"};

/// Absolute UTF-8, without empty, `.` or `..` components or the characters that ZooKeeper refuses.
bool is_valid_path(std::string_view path);
/// "/" for "/a", and for "/" itself.
std::string_view parent_of(std::string_view path);
std::string_view name_of(std::string_view path);
std::string child_path(std::string_view parent, std::string_view name);

/// A locator has at most this much of a name. A hash of the whole name follows if it is longer.
inline constexpr std::size_t located_name_bytes_max = 400;
/// What the locators of a node's children begin with: a hash of its path.
std::string children_locator(std::string_view path);
/// The key of a node in its table, without the tag: children_locator() of the parent, then the
/// name. It is "" for the root. That of an invalid path belongs to no node.
std::string locator_of(std::string_view path);

}  // namespace conclave::api::zookeeper
