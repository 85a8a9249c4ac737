#pragma once

/// Objects in a bucket of S3 or of a compatible service.
///
/// SeaweedFS sorts each folder by itself: a listing after "a" or "a.txt" skips the folder "a/". So
/// the name of a folder should not be the beginning of a name beside it.

#include <memory>

#include "api/cloud/object_store/object_store.h"
#include "api/cloud/object_store/s3_client.h"

namespace conclave::api {

/// What `destination` leaves open comes from AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL, AWS_REGION or
/// AWS_DEFAULT_REGION, and AWS_CA_BUNDLE. With an endpoint, the default region is us-east-1;
/// without one, it is that of the EC2 instance.
Result<std::unique_ptr<ObjectStore>> open_s3_store(S3Destination destination,
                                                   aws::Credentials credentials,
                                                   Cancellation cancellation, S3Timing timing = {});

}  // namespace conclave::api
