#include "daemon/tables/trail.h"

#include "base/core/assert.h"
#include "base/core/bytes.h"

namespace conclave::daemon {

Trail::Trail(std::string_view bytes) : bytes_(bytes) {
  ByteReader reader(bytes);
  for (std::uint64_t revision = 0; !reader.at_end() && !is_full(); ++length_) {
    revision += reader.varint();
    changes_[length_] = {revision, static_cast<std::uint32_t>(reader.varint())};
  }
}

std::optional<ChangePlace> Trail::first_after(std::uint64_t revision) const {
  for (std::size_t at = 0; at < length_; ++at) {
    if (changes_[at].revision > revision) return changes_[at];
  }
  return std::nullopt;
}

std::string Trail::with(ChangePlace change) const {
  const bool goes_on = length_ > 0 && !is_full();
  const std::uint64_t before = goes_on ? changes_[length_ - 1].revision : 0;
  CONCLAVE_ASSERT(before <= change.revision);
  std::string bytes(goes_on ? bytes_ : "");
  append_varint(bytes, change.revision - before);
  append_varint(bytes, change.sub_index);
  return bytes;
}

}  // namespace conclave::daemon
