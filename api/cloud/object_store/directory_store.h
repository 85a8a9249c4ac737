#pragma once

/// Objects as files below a directory, which several processes or machines may share.
///
/// A file is written at the top of the directory under a temporary name, and then renamed into its
/// folder. So everything below the directory must be one file system. Each put() removes the
/// temporary files that crashed writers left more than an hour ago.

#include <memory>

#include "api/cloud/object_store/cancellation.h"
#include "api/cloud/object_store/destination.h"
#include "api/cloud/object_store/object_store.h"

namespace conclave::api {

std::unique_ptr<ObjectStore> open_directory_store(const DirectoryDestination& destination,
                                                  Cancellation cancellation);

}  // namespace conclave::api
