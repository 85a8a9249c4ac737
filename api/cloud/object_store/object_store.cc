#include "api/cloud/object_store/object_store.h"

#include "api/cloud/object_store/destination.h"
#include "api/cloud/object_store/directory_store.h"
#include "api/cloud/object_store/s3_store.h"

namespace conclave::api {

Result<void> check_destination(std::string_view destination) {
  CONCLAVE_TRY(parse_destination(destination));
  return {};
}

Result<std::unique_ptr<ObjectStore>> open_object_store(StoreAccess access) {
  CONCLAVE_TRY_ASSIGN(Destination destination, parse_destination(access.destination));
  Cancellation cancellation(std::move(access.cancelled));
  if (const auto* directory = std::get_if<DirectoryDestination>(&destination)) {
    return open_directory_store(*directory, std::move(cancellation));
  }
  return open_s3_store(std::get<S3Destination>(std::move(destination)),
                       std::move(access.credentials), std::move(cancellation));
}

}  // namespace conclave::api
