#pragma once

/// Cuts a reply to the size that may be sent. Pure.

#include <cstddef>
#include <cstdint>
#include <string>

#include "agent/dns/message.h"
#include "agent/dns/options.h"

namespace conclave::dns {

enum class Transport : std::uint8_t { udp, tcp };

/// The largest size of a reply, in bytes.
std::size_t reply_bytes_max(const Query& query, Transport transport);
/// One more than the largest number of records that fit into an answer. The extra one shows whether
/// anything was left out.
std::size_t answers_worth_having(const Query& query, Transport transport,
                                 const DnsOptions& options);

/// Drops records from the end of the answer, with the additional records that belong to them, until
/// the reply fits, and returns the bytes to send. Without EDNS the size is counted without
/// compression, as in Consul. An answer that begins with a CNAME chain is counted as it is sent,
/// and is marked as truncated if no address fits.
std::string encode_trimmed(const Query& query, Reply reply, Transport transport,
                           const DnsOptions& options);

}  // namespace conclave::dns
