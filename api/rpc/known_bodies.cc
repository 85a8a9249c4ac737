#include "api/rpc/known_bodies.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <variant>

namespace conclave::api {

std::string BodyTags::take_offer(Request& request) {
  std::string offered(request.header(body_tag_header));
  if (!offered.empty()) request.set_header(body_tag_header, "");
  return offered;
}

void BodyTags::abridge(Response& response, std::string_view offered) {
  const auto* body = std::get_if<SharedBody>(&response.body);
  if (offered.empty() || body == nullptr || !*body || (*body)->size() < body_bytes_min) return;
  const std::string& tag = tag_of(*body);
  response.set_header(std::string(body_tag_header), tag);
  if (tag == offered) response.body = std::string();
}

const std::string& BodyTags::tag_of(const SharedBody& body) {
  auto* entry = tags_.use(body.get());
  if (entry == nullptr) {
    if (tags_.size() == tags_max) tags_.erase(tags_.oldest());
    entry = &tags_.insert(body.get(), {});
  }
  if (entry->second.body.expired()) entry->second = {body, prefix_ + std::to_string(++issued_)};
  return entry->second.tag;
}

KnownBodies::Offer KnownBodies::offer(Request& request, std::string_view identity) {
  const std::size_t key = std::hash<std::string_view>()(identity);
  const Bodies::Entry* const known = bodies_.use(key);
  Offer made = known != nullptr ? known->second : Offer{.key = key};
  request.set_header(body_tag_header, made.tag);
  return made;
}

void KnownBodies::complete(Response& response, Offer offer) {
  const auto header = std::ranges::find(response.headers, body_tag_header, &Header::name);
  if (header == response.headers.end()) return;
  std::string tag = std::move(header->value);
  response.headers.erase(header);
  if (tag == offer.tag) {
    response.body = std::move(offer.body);
    return;
  }
  auto* const text = std::get_if<std::string>(&response.body);
  if (text == nullptr) return;
  const auto body = std::make_shared<const std::string>(std::move(*text));
  response.body = body;
  if (const Bodies::Entry* const earlier = bodies_.peek(offer.key)) drop(*earlier);
  bodies_.insert(offer.key, {offer.key, std::move(tag), body});
  bytes_ += body->size();
  while (bytes_ > bytes_max) drop(bodies_.oldest());
}

void KnownBodies::drop(const Bodies::Entry& entry) {
  bytes_ -= entry.second.body->size();
  bodies_.erase(entry);
}

}  // namespace conclave::api
