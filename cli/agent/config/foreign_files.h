#pragma once

/// Recognises the configuration files of etcd and ZooKeeper, which `conclave convert` reads. Pure.

#include <string>
#include <string_view>

namespace conclave::cli {

/// For a file that is not a valid configuration: a sentence that names the command to convert it,
/// or "" if it does not look like a file of etcd or ZooKeeper.
std::string advice_for_foreign_file(const std::string& path, std::string_view text);

}  // namespace conclave::cli
