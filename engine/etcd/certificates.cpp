#include "engine/etcd/certificates.hpp"

#include <ctime>
#include <memory>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

namespace bowline::engine::etcd {

namespace {

std::int64_t seconds_of(const ASN1_TIME* time) {
    std::tm fields{};
    return ASN1_TIME_to_tm(time, &fields) == 1 ? timegm(&fields) : 0;
}

std::vector<Validity> validities_in(const std::string& path) {
    std::vector<Validity> all;
    ERR_set_mark();  // the errors of this thread may be the application's
    const std::unique_ptr<BIO, decltype(&BIO_free)> file(path.empty() ? nullptr : BIO_new_file(path.c_str(), "re"),
                                                         BIO_free);
    char no_password = '\0';  // or OpenSSL might prompt on the terminal
    while (file != nullptr) {
        const std::unique_ptr<X509, decltype(&X509_free)> certificate(
            PEM_read_bio_X509(file.get(), nullptr, nullptr, &no_password), X509_free);
        if (certificate == nullptr) {
            break;
        }
        all.push_back(
            {seconds_of(X509_get0_notBefore(certificate.get())), seconds_of(X509_get0_notAfter(certificate.get()))});
    }
    ERR_pop_to_mark();
    return all;
}

}  // namespace

std::vector<CertificateFile> read_certificates(const Config& config) {
    std::vector<CertificateFile> files;
    if (const std::vector<Validity> chain = validities_in(config.etcd_cert_file); !chain.empty()) {
        files.push_back({"etcd_cert_file", config.etcd_cert_file, std::ranges::min(chain, {}, &Validity::ends_s)});
    }
    if (const std::vector<Validity> authorities = validities_in(config.etcd_ca_file); !authorities.empty()) {
        files.push_back({"etcd_ca_file", config.etcd_ca_file, std::ranges::max(authorities, {}, &Validity::ends_s)});
    }
    return files;
}

}  // namespace bowline::engine::etcd
