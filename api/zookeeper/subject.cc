#include "api/zookeeper/subject.h"

#include <algorithm>

#include "base/core/text.h"

namespace conclave::api::zookeeper {
namespace {

struct UnnamedAttribute {
  std::string_view name;
  std::string_view oid;
  char string_type;  ///< The ASN.1 tag that RFC 5280 prescribes.
};
constexpr UnnamedAttribute unnamed_attributes[] = {
    {"emailAddress=", "1.2.840.113549.1.9.1=#", '\x16'}, {"serialNumber=", "2.5.4.5=#", '\x13'}};

std::string java_attribute(std::string_view attribute) {
  if (constexpr std::string_view street = "street="; attribute.starts_with(street))
    return "STREET=" + std::string(attribute.substr(street.size()));
  for (const auto& [name, oid, string_type] : unnamed_attributes) {
    if (!attribute.starts_with(name)) continue;
    std::string value;
    for (std::size_t at = name.size(); at < attribute.size(); ++at)
      value += attribute[attribute[at] == '\\' && at + 1 < attribute.size() ? ++at : at];
    const std::string head = std::string(1, string_type) + (value.size() < 0x80 ? "" : "\x81");
    return std::string(oid) + encode_hex(head + static_cast<char>(value.size()) + value);
  }
  return std::string(attribute);
}

}  // namespace

std::string x509_id(std::string_view subject) {
  std::string id;
  for (std::size_t start = 0, end = 0; start < subject.size(); start = ++end) {
    while (end < subject.size() && subject[end] != ',' && subject[end] != '+')
      end += subject[end] == '\\' ? 2 : 1;
    end = std::min(end, subject.size());
    id.append(java_attribute(subject.substr(start, end - start))).append(subject.substr(end, 1));
  }
  return id;
}

}  // namespace conclave::api::zookeeper
