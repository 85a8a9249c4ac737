#include "api/rest/encoding_cache.h"

#include <iterator>
#include <optional>

#include "api/codec/indent.h"
#include "api/rest/encodings.h"

namespace conclave::api {

SharedBody EncodingCache::find(const SharedBody& body, Kind kind) {
  const Key key{body.get(), kind};
  if (const auto known = places_.find(key); known != places_.end()) {
    if (!known->second->of.expired()) {
      recent_.splice(recent_.begin(), recent_, known->second);
      return known->second->form;
    }
    drop(known->second);
  }
  auto made = kind == Kind::indented ? std::optional(indent_json(*body)) : gzip(*body);
  if (!made) return nullptr;
  const auto form = std::make_shared<const std::string>(std::move(*made));
  recent_.push_front({.key = key, .of = body, .form = form});
  places_.emplace(key, recent_.begin());
  bytes_ += form->size();
  while (!recent_.empty() && (bytes_ > bytes_max || recent_.back().of.expired())) {
    drop(std::prev(recent_.end()));
  }
  if (shown_ != nullptr) shown_->set(static_cast<double>(bytes_));
  return form;
}

void EncodingCache::drop(std::list<Kept>::iterator place) {
  bytes_ -= place->form->size();
  places_.erase(place->key);
  recent_.erase(place);
}

}  // namespace conclave::api
