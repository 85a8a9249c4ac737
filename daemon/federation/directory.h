#pragma once

/// The rules for the table of datacenters: who may link, and which news is believed. Pure.

#include <span>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "daemon/federation/messages.h"

namespace conclave::daemon {

inline constexpr std::size_t datacenters_max = 256;

/// Also finds tombstones. nullptr if there is no such entry.
const api::Datacenter* find_datacenter(const api::Federation& federation, std::string_view name);
api::Datacenter* find_datacenter(api::Federation& federation, std::string_view name);
/// nullptr if that datacenter was not linked by a token.
const api::LinkKey* key_of(const api::Federation& federation, std::string_view datacenter);

/// It was removed, or its last server has left.
bool is_gone(const api::Datacenter& datacenter);
/// It has an entry and is not gone.
bool is_linked(const api::Federation& federation, std::string_view name);

/// This datacenter's entry, which is added if it is missing.
api::Datacenter& own_entry(api::Federation& federation, const LinkHello& self);

/// Whether this server may have a link to `peer`. `key_id`: the key that protects it, "" = none.
/// `now` is Unix time. ErrorCode::exists: the peer is a server of this cluster.
Result<void> check_link(const api::Federation& federation, const LinkHello& self,
                        const LinkHello& peer, const std::string& key_id, Nanos now);

/// Records an explicit join, which check_link() has allowed.
void note_join(api::Federation& federation, const LinkHello& self, const LinkHello& peer,
               const std::string& key_id);

/// Takes the newer ones of the entries that `peer` has sent. A datacenter with a key speaks only
/// for itself. `is_keyed`: so does `peer`.
void merge_entries(api::Federation& federation, const LinkHello& self, const LinkHello& peer,
                   bool is_keyed, std::span<const api::Datacenter> entries);

/// Leaves a tombstone and deletes the key. With the own name, forgets all other datacenters.
void remove_datacenter(api::Federation& federation, const LinkHello& self, const std::string& name);

}  // namespace conclave::daemon
