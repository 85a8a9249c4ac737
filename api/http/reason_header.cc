#include "api/http/reason_header.h"

#include <algorithm>

#include "base/core/reason_text.h"

namespace conclave::api {

Response with_reason(Reason reason, Response response) {
  if (const std::string_view name = reason_name(reason); !name.empty())
    response.set_header(std::string(reason_header), std::string(name));
  return response;
}

Reason reason_of(std::string_view header, std::string_view body) {
  return header.empty() ? reason_of_text(body) : reason_named(header);
}

Reason reason_of(const Response& response) {
  const auto* const body = std::get_if<std::string>(&response.body);
  if (response.status < 400 || body == nullptr) return Reason::none;
  const auto header = std::ranges::find(response.headers, reason_header, &Header::name);
  return reason_of(header == response.headers.end() ? std::string_view() : header->value, *body);
}

}  // namespace conclave::api
