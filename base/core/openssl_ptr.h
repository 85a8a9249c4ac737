#pragma once

/// Owning pointers to OpenSSL's objects.

#include <openssl/evp.h>
#include <openssl/x509.h>
#include <memory>

namespace conclave {

template <auto free>
struct OpensslRelease {
  template <class T>
  void operator()(T* object) const {
    free(object);
  }
};
using KeyPtr = std::unique_ptr<EVP_PKEY, OpensslRelease<EVP_PKEY_free>>;
using CertificatePtr = std::unique_ptr<X509, OpensslRelease<X509_free>>;
using BioPtr = std::unique_ptr<BIO, OpensslRelease<BIO_free>>;
using DigestPtr = std::unique_ptr<EVP_MD_CTX, OpensslRelease<EVP_MD_CTX_free>>;

}  // namespace conclave
