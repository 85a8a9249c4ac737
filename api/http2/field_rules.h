#pragma once

/// The rules for the header fields of one request (RFC 9113, 8.2 and 8.3), as leniently as gRPC's
/// servers apply them. They replace nghttp2's, which refuse an authority such as
/// `#initially=[http://a:2379]` from etcd's Go client 3.5.0, and values with spaces at their ends.
/// No name or value that passes can end a line, and no field can frame the body differently.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace conclave::api {

class FieldRules {
 public:
  /// Takes the next field of the head. False: the request is malformed.
  bool add(std::string_view name, std::string_view value);
  /// Whether the head has a method and a path.
  bool is_complete() const;
  /// Counts the bytes of the body.
  void add_body(std::size_t bytes) { body_bytes_ += bytes; }
  /// Whether the body so far agrees with its `content-length`.
  bool has_valid_length(bool is_ended) const;

 private:
  std::uint8_t pseudo_fields_ = 0;  ///< A bit for each that was seen.
  bool has_ordinary_field_ = false;
  std::optional<std::uint64_t> declared_bytes_;
  std::uint64_t body_bytes_ = 0;
};

}  // namespace conclave::api
