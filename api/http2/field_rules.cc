#include "api/http2/field_rules.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/core/text.h"

namespace conclave::api {
namespace {

constexpr std::string_view pseudo_names[] = {":method", ":path", ":scheme", ":authority"};
constexpr unsigned required_pseudo_fields = 0b11;
constexpr std::string_view http1_only_names[] = {"connection", "transfer-encoding", "upgrade"};

const std::uint8_t* octets_of(std::string_view text) {
  return reinterpret_cast<const std::uint8_t*>(text.data());
}

}  // namespace

bool FieldRules::add(std::string_view name, std::string_view value) {
  if (nghttp2_check_header_name(octets_of(name), name.size()) == 0 ||
      nghttp2_check_header_value(octets_of(value), value.size()) == 0) {
    return false;
  }
  if (name.starts_with(':')) {
    const auto* const known = std::ranges::find(pseudo_names, name);
    if (known == std::end(pseudo_names) || has_ordinary_field_) return false;
    const auto bit = static_cast<std::uint8_t>(1 << (known - std::begin(pseudo_names)));
    return (std::exchange(pseudo_fields_, pseudo_fields_ | bit) & bit) == 0 &&
           (name != ":path" || !value.empty());
  }
  has_ordinary_field_ = true;
  if (name != "content-length") return std::ranges::count(http1_only_names, name) == 0;
  return !std::exchange(declared_bytes_, parse_u64(value)) && declared_bytes_;
}

bool FieldRules::is_complete() const {
  return (pseudo_fields_ & required_pseudo_fields) == required_pseudo_fields;
}

bool FieldRules::has_valid_length(bool is_ended) const {
  return !declared_bytes_ ||
         (is_ended ? body_bytes_ == *declared_bytes_ : body_bytes_ <= *declared_bytes_);
}

}  // namespace conclave::api
