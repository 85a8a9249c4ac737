#pragma once

/// Converts the configuration of etcd. Pure.

#include "base/core/result.h"
#include "cli/convert/conversion.h"
#include "cli/convert/etcd/sources.h"

namespace conclave::cli::convert {

/// Fails for a damaged file, for a value that etcd would refuse, and if there is no setting at all.
Result<Conversion> convert_etcd(EtcdSources sources, const ReadFile& read);

}  // namespace conclave::cli::convert
