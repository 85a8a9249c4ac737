#pragma once

/// The servers that this process has refused only for the dates of their certificates, for
/// `doctor`. A server renews its certificate by its own clock, so such a refusal shows that the two
/// clocks differ. Any thread.

#include <map>
#include <string>

#include "base/core/duration.h"

namespace conclave {

/// Call it only for a certificate that the cluster's CA has signed. `ahead`: how far this host's
/// clock is past the certificate's end; negative = before its start; zero = it was accepted.
void note_peer_dates(const std::string& node, Nanos ahead);

/// `ahead` in seconds, by node, for as long as LastRefusals keeps a refusal.
std::map<std::string, double> misdated_peers();

}  // namespace conclave
