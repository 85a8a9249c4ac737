#pragma once

/// Hashes: a fast one, and those based on SHA-256.

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace conclave {

/// 64 bits, fast and well mixed. Must never change: the state hash is made of it.
std::uint64_t hash64(std::string_view bytes, std::uint64_t seed = 0);

/// The first 16 bytes of SHA-256: free of collisions in practice, even deliberate ones; used for
/// keys that are too long for LMDB.
std::string hash128(std::string_view bytes);

/// SHA-256, 32 raw bytes.
std::string sha256(std::string_view bytes);

/// HMAC-SHA-256, 32 raw bytes.
std::string hmac_sha256(std::string_view key, std::string_view bytes);

/// SHA-256 of bytes that arrive in pieces.
class Sha256 {
 public:
  Sha256();
  ~Sha256();
  Sha256(Sha256&&) noexcept;
  Sha256& operator=(Sha256&&) noexcept;
  void add(std::string_view bytes);
  /// The 32 raw bytes for everything added so far; then starts over.
  std::string finish();

 private:
  struct Context;
  std::unique_ptr<Context> context_;
};

}  // namespace conclave
