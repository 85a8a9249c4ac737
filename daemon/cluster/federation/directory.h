#pragma once

/// The rules for the table of datacenters: who may link, and which news is believed. Pure.

#include <span>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "daemon/cluster/federation/messages.h"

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

/// Makes this cluster the one that peers use in the place of all earlier ones with its ID. `now` is
/// Unix time.
void begin_succession(api::Datacenter& own, Nanos now);
/// The generation that the cluster had after its last succession; 0 = there was none.
std::uint64_t succession_of(std::uint64_t generation);
/// The Unix time of that succession, rounded down to seconds; 0 = there was none.
Nanos succession_time(std::uint64_t generation);
/// Whether `peer` belongs to a cluster that a successor has replaced.
bool is_superseded(const api::Federation& federation, const LinkHello& peer);

/// Whether its datacenter's entry names `peer` as a server that has not left.
bool is_listed(const api::Federation& federation, const LinkHello& peer);
/// Refuses a server that its datacenter has removed. `is_entry_current`: a listed server of that
/// datacenter is connected, so a new server will be listed in a moment.
Result<void> check_server(const api::Federation& federation, const LinkHello& peer,
                          bool is_entry_current);

/// Fails while a recovered cluster waits for its confirmation.
Result<void> check_not_paused(const api::Federation& federation);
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
