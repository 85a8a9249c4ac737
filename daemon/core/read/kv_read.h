#pragma once

/// Reads of keys. Each returns the index that belongs to its result.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/model/field.h"
#include "daemon/core/store/rows.h"
#include "daemon/core/tables/kv.h"

namespace conclave::daemon {

struct KeyRead {
  std::optional<KvView> entry;  ///< Borrowed from the rows.
  std::uint64_t index = 0;      ///< Its ModifyIndex; missing: the newest change of any key.
};
KeyRead read_key(const ReadRows& rows, std::string_view key);

/// Appends the JSON that write_json(KvEntry) gives, without copying the value first.
void write_entry(std::string& out, const KvView& entry);

/// The index of a listing is that of the newest change or deletion below its prefix; if there never
/// was any, or for the empty prefix, that of the newest change of any key. Deletions that were
/// forgotten count as the index floor.
struct KvListing {
  std::size_t count = 0;
  std::uint64_t index = 0;
};
/// Takes all entries below `prefix`, sorted bytewise by key.
KvListing list_entries(const ReadRows& rows, std::string_view prefix,
                       FunctionRef<void(const KvView&)> take);

/// A part of a list of keys.
struct KeyPage {
  std::string after;      ///< The last one that was seen; "" = begin with the first.
  std::size_t limit = 0;  ///< 0 = all.
};

/// The keys below `prefix`; with a separator each is cut behind its first one past the prefix, and
/// what is then equal is taken once. A page is found without looking at the others, so its index is
/// that of the newest change of any key.
KvListing list_keys(const ReadRows& rows, std::string_view prefix, std::string_view separator,
                    const KeyPage& page, FunctionRef<void(std::string_view)> take);

/// A key that a session has locked. Its value is not part of it.
struct HeldKey {
  std::string key;
  std::uint64_t fence = 0;
  std::uint64_t lock_index = 0;
  std::string session;
  std::string name;  ///< Of the session, and its node: "" if the reader may not see it.
  std::string node;
  std::string since;  ///< When it was locked; "" = not known any more.

  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{field(0, "Key", &HeldKey::key),
                           field(0, "Fence", &HeldKey::fence),
                           field(0, "LockIndex", &HeldKey::lock_index),
                           field(0, "Session", &HeldKey::session),
                           field(0, "Name", &HeldKey::name),
                           field(0, "Node", &HeldKey::node),
                           field(0, "Since", &HeldKey::since, api::Show::omit_empty)};
  }
};

/// Which of them.
struct HeldKeys {
  std::string session;  ///< "" = any.
  std::string prefix;
  std::string after;      ///< Only greater ones.
  std::size_t limit = 0;  ///< So many, the smallest first.
};
/// Looks at the locks of sessions only, however many other keys there are. Returns the index of all
/// keys.
std::uint64_t list_held_keys(const ReadRows& rows, const HeldKeys& wanted,
                             FunctionRef<void(const HeldKey&)> take);

}  // namespace conclave::daemon
