#pragma once

/// Encrypts for the holder of a private key. The format is CMS AuthEnvelopedData (RFC 5083) in DER
/// with AES-256-GCM, so `openssl cms -decrypt -inform DER -binary -inkey KEY -in FILE` opens it.
/// Keys are RSA of at least 2048 bits (OAEP), or EC on P-256, P-384 or P-521 (ECDH).
///
/// Anything that has the public key can encrypt: an envelope does not prove who wrote it.

#include <string>
#include <string_view>

#include "base/core/result.h"

namespace conclave::api {

/// Validates a public key or certificate in PEM, and returns the SHA-256 of its
/// SubjectPublicKeyInfo in hex. Refuses a text that contains a private key.
Result<std::string> recipient_fingerprint(std::string_view public_pem);

Result<std::string> encrypt_for(std::string_view public_pem, std::string_view plain);

/// The recipient_fingerprint() of the key's public half. Never prompts for a passphrase.
Result<std::string> private_key_fingerprint(std::string_view private_pem);

/// ErrorCode::denied if `sealed` is for another key, corrupt if it is damaged.
Result<std::string> decrypt_with(std::string_view private_pem, std::string_view sealed);

}  // namespace conclave::api
