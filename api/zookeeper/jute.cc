#include "api/zookeeper/jute.h"

namespace conclave::api::zookeeper {

std::optional<std::string_view> JuteReader::nullable() {
  const std::int32_t size = int32();
  if (size == -1) return std::nullopt;
  return take(static_cast<std::uint32_t>(size));
}

std::string_view JuteReader::path() {
  const auto found = nullable();
  if (!found) set_failed();
  return found.value_or(std::string_view());
}

std::size_t JuteReader::count() {
  const std::int32_t given = int32();
  const std::size_t items = given == -1 ? 0 : static_cast<std::uint32_t>(given);
  if (items > rest().size() / 4) set_failed();
  return ok() ? items : 0;
}

std::vector<Acl> JuteReader::acl() {
  std::vector<Acl> list;
  for (std::size_t left = count(); left > 0 && ok(); --left) {
    list.push_back({int32(), std::string(text()), std::string(text())});
  }
  return list;
}

void append_buffer(std::string& out, std::string_view bytes) {
  append_u32_be(out, static_cast<std::uint32_t>(bytes.size()));
  out.append(bytes);
}

void patch_int32(std::string& out, std::size_t at, std::size_t value) {
  for (std::size_t i = 0; i < 4; ++i) out[at + i] = static_cast<char>(value >> (24 - 8 * i));
}

}  // namespace conclave::api::zookeeper
