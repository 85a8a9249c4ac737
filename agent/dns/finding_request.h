#pragma once

/// How a subject is looked up at a server (docs/internals/protocol.md 4). Pure.

#include <string>
#include <string_view>

#include "agent/dns/directory.h"
#include "api/http/message.h"

namespace conclave::dns {

/// The path of the server's endpoint for a subject, without parameters.
std::string finding_path(const Subject& subject);

/// The same with its parameters. `part`: of a large service; "" = the first.
std::string target_of(const Subject& subject, const Freshness& freshness,
                      std::string_view part = {});

/// A request for such a target. `token`: "" = none.
api::Request finding_request(std::string_view target, std::string token);

/// The body of a response. For a datacenter that is not known, that of a finding with nothing.
Result<std::string> finding_in(api::Response response);

}  // namespace conclave::dns
