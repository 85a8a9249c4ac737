#pragma once

/// Seals secrets that are kept in the replicated state: those who have the state, a log, a snapshot
/// or a backup of them, but not this file, cannot read them. Servers share their keys
/// (daemon/security/acl_reconciler.h). Any thread.
///
/// AES-256-GCM, whose nonce is made of key and secret: the same secret is sealed alike, and two
/// different ones never share a nonce.

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace conclave {

class Seal {
 public:
  static constexpr std::size_t key_bytes = 32;
  static constexpr std::size_t keys_max = 64;

  /// `path`: of the file with the keys, one a line in base64, mode 0600; made when first needed. ""
  /// = nothing is kept.
  static Result<std::shared_ptr<Seal>> open(std::string path);
  Seal(std::string path, std::vector<std::string> keys);

  /// An error only if the first key cannot be kept.
  Result<std::string> close(std::string_view secret);
  /// nullopt: sealed with a key that is not here, or damaged.
  std::optional<std::string> reveal(std::string_view sealed) const;
  /// The same for members that are text, and that may hold a secret in the clear, from before they
  /// were sealed: that is revealed as it is.
  Result<std::string> close_text(std::string_view secret);
  std::optional<std::string> reveal_text(std::string_view text) const;

  /// Raw, ascending; there is one after ensure_key().
  std::vector<std::string> keys() const;
  Result<void> ensure_key();
  /// Adds a key that seals from now on, also at the servers that adopt it. The earlier ones stay,
  /// to open what they have sealed.
  Result<void> replace_key();
  /// Adds those that are missing here, durably.
  Result<void> adopt(const std::vector<std::string>& keys);

 private:
  Result<void> add(std::vector<std::string> keys);

  const std::string path_;
  mutable std::mutex mutex_;
  std::vector<std::string> keys_;  ///< Ascending; the first one seals, so that all use the same.
};

}  // namespace conclave
