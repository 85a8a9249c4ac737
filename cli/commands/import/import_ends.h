#pragma once

/// The two clusters of an import. The old one is only read.
///
/// An import deletes what the old cluster no longer lists, so an answer counts only if it comes
/// from a cluster and is complete. Proxies answer 404 for a missing backend, and access control
/// leaves out what a token may not read.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/commands/client_flags.h"

namespace conclave::cli {

class ImportEnds {
 public:
  using Query = std::vector<AgentClient::Query>;

  struct Options {
    bool dry_run = false;
    bool allows_mass_deletion = false;
  };
  ImportEnds(AgentClient from, AgentClient to, Options options)
      : from_(std::move(from)), to_(std::move(to)), options_(options) {}

  /// An answer with its index. The body of a key that does not exist is "null".
  struct Answer {
    std::string body;
    std::uint64_t index = 0;
  };
  enum class Side : std::uint8_t { from, to };
  /// Asks again while the cluster is busy. ErrorCode::denied if the token sees only a part.
  Result<Answer> read(Side side, const std::string& path, Query query = {}) const;
  template <class T>
  Result<T> get(Side side, const std::string& path, Query query = {}) const {
    CONCLAVE_TRY_ASSIGN(const Answer answer, read(side, path, std::move(query)));
    return decode_answer<T>(answer.body);
  }

  /// Changes the new cluster, except in a dry run.
  Result<void> write(const std::string& method, const std::string& path, Query query = {},
                     std::string body = {});

  enum class Sight : std::uint8_t {
    all,      ///< There is no access control, or the token is a management token.
    by_rules  ///< A rule for single names may hide them, and Consul before 1.11 does not say so.
  };
  /// ErrorCode::denied unless the old cluster lets the token read the keys below `prefix`, nodes,
  /// services and prepared queries.
  Result<Sight> check_sight(const std::string& prefix) const;
  /// The same for one name that has vanished from a list. `resource`: "key", "node" or "service".
  Result<void> check_may_read(std::string_view resource, const std::string& name) const;
  /// ErrorCode::conflict if `gone` of `copied` objects are too many to delete without being asked.
  Result<void> check_deletion(std::size_t gone, std::size_t copied, std::string_view what) const;

 private:
  Result<api::ClientResponse> call(Side side, const std::string& method, const std::string& path,
                                   const Query& query = {}, const std::string& body = {}) const;
  Result<bool> may_read(std::string_view resource, const std::string& name) const;

  const AgentClient from_;
  const AgentClient to_;
  const Options options_;
  mutable bool has_answered_ = false;  ///< The old cluster, ever.
  mutable Sight sight_ = Sight::all;   ///< At the last check.
};

}  // namespace conclave::cli
