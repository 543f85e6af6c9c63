/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/tls/ca.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>

#include <openssl/ec.h>
#include <openssl/x509v3.h>
#include <sodium.h>

#include "base/cleanup.h"
#include "base/net/address.h"
#include "base/strbuf.h"

#define SECONDS_PER_DAY (24L * 3600)
#define CA_DAYS         3650
#define CA_RENEWAL_DAYS 730 /* Time for operators to give the next CA certificate to all clients. */
#define SERVER_DAYS     365
#define SIGNER_DAYS     (300 * 365) /* From 1970. */
#define BACKDATE_DAYS   1           /* Tolerates clients whose clock is behind. */
#define SERIAL_BITS     127
#define DNS_LABEL_BYTES 63
#define DNS_LABEL_CHARS "abcdefghijklmnopqrstuvwxyz0123456789-_"
#define NO_DOMAIN       "invalid" /* Never resolves (RFC 6761 section 6.4). */
#define IPV4_HOST_MASK  "255.255.255.255"
#define IPV6_HOST_MASK  "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"

struct extension {
    int nid;
    const char *value;
};

/* The subject key identifier comes first, because a self-signed certificate refers to it. */
static const struct extension ca_extensions[] = {
    {NID_subject_key_identifier, "hash"},
    {NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
    {NID_key_usage, "critical,keyCertSign,cRLSign"},
    {NID_undef, NULL},
};

/* A last label of digits is a mistyped IP address (RFC 3696 section 2). */
static bool is_dns_name(const char *name)
{
    for (const char *label = string_has_prefix(name, "*.") ? name + 2 : name;;) {
        const size_t length = strspn(label, DNS_LABEL_CHARS);

        if (length == 0 || length > DNS_LABEL_BYTES || label[0] == '-' || label[length - 1] == '-')
            return false;
        if (label[length] != '.')
            return label[length] == '\0' && strspn(label, "0123456789") < length;
        label += length + 1;
    }
}

bool admin_ca_has_name(const struct admin_ca_names *names, const char *name)
{
    for (size_t i = 0; i < names->count; i++)
        if (strcmp(names->names[i], name) == 0)
            return true;
    return false;
}

int admin_ca_add_name(struct admin_ca_names *names, const char *name, struct err *err)
{
    char canonical[ADMIN_CA_NAME_BYTES] = "";
    size_t length = strlen(name);
    struct address address;

    if (address_parse(name, &address) == 0) {
        address_format_host(&address, canonical);
    } else {
        length -= length > 0 && name[length - 1] == '.';
        for (size_t i = 0; i < length && length < sizeof(canonical); i++)
            canonical[i] = (char)tolower((unsigned char)name[i]);
        if (!is_dns_name(canonical))
            return err_set(err, EINVAL,
                           "\"%s\" is not a DNS name such as registry.example.org (no scheme or "
                           "port; international names in their xn-- form)",
                           name);
    }
    if (admin_ca_has_name(names, canonical))
        return 0;
    if (names->count == ADMIN_CA_NAMES_MAX)
        return err_set(err, E2BIG, "a certificate can have at most %d names and addresses",
                       ADMIN_CA_NAMES_MAX);
    memcpy(names->names[names->count++], canonical, sizeof(canonical));
    return 0;
}

/* Stores "" for other kinds of names, and for one that is too long. */
static void format_general_name(const GENERAL_NAME *name, bool with_addresses,
                                char text[ADMIN_CA_NAME_BYTES])
{
    int type;
    const ASN1_STRING *value = GENERAL_NAME_get0_value(name, &type);

    text[0] = '\0';
    if (type != GEN_DNS && !(type == GEN_IPADD && with_addresses))
        return;
    const int length = ASN1_STRING_length(value);
    if (type == GEN_DNS) {
        if (length < ADMIN_CA_NAME_BYTES)
            snprintf(text, ADMIN_CA_NAME_BYTES, "%.*s", length, ASN1_STRING_get0_data(value));
    } else if (length == ADDRESS_IPV4_BYTES || length == ADDRESS_IPV6_BYTES) {
        const struct address address = address_from_bytes(
            length == ADDRESS_IPV4_BYTES ? AF_INET : AF_INET6, ASN1_STRING_get0_data(value));
        address_format_host(&address, text);
    }
}

void admin_ca_add_certificate_names(struct admin_ca_names *names, const X509 *certificate,
                                    bool with_addresses)
{
    GENERAL_NAMES *alt_names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    char text[ADMIN_CA_NAME_BYTES];
    struct err ignored_err;

    for (int i = 0; i < sk_GENERAL_NAME_num(alt_names); i++) {
        format_general_name(sk_GENERAL_NAME_value(alt_names, i), with_addresses, text);
        (void)admin_ca_add_name(names, text, &ignored_err);
    }
    GENERAL_NAMES_free(alt_names);
}

static EVP_PKEY *generate_key(void)
{
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_id(EVP_PKEY_EC, NULL);
    EVP_PKEY *key = NULL;

    if (context && EVP_PKEY_keygen_init(context) > 0 &&
        EVP_PKEY_CTX_set_ec_paramgen_curve_nid(context, NID_X9_62_prime256v1) > 0)
        (void)EVP_PKEY_keygen(context, &key);
    EVP_PKEY_CTX_free(context);
    return key;
}

static bool set_random_serial(X509 *certificate)
{
    BIGNUM *serial = BN_new();
    const bool is_set = serial &&
                        BN_rand(serial, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) &&
                        BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(certificate));

    BN_free(serial);
    return is_set;
}

/* Returns an unsigned certificate without names, or NULL. */
static X509 *new_certificate(EVP_PKEY *key, time_t now, int days)
{
    X509 *certificate = key ? X509_new() : NULL;

    if (certificate && X509_set_version(certificate, 2) && set_random_serial(certificate) &&
        X509_time_adj_ex(X509_getm_notBefore(certificate), -BACKDATE_DAYS, 0, &now) &&
        X509_time_adj_ex(X509_getm_notAfter(certificate), days, 0, &now) &&
        X509_set_pubkey(certificate, key))
        return certificate;
    X509_free(certificate);
    return NULL;
}

static bool set_subject(X509 *certificate, int nid, const char *name)
{
    X509_NAME *subject = X509_NAME_new();
    const bool is_set = subject &&
                        X509_NAME_add_entry_by_NID(subject, nid, MBSTRING_ASC,
                                                   (const unsigned char *)name, -1, -1, 0) &&
                        X509_set_subject_name(certificate, subject);

    X509_NAME_free(subject);
    return is_set;
}

static bool add_extensions(X509 *certificate, const struct extension *extensions, X509 *issuer)
{
    X509V3_CTX context;

    memset(&context, 0, sizeof(context));
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    for (; extensions->value; extensions++) {
        X509_EXTENSION *extension =
            X509V3_EXT_nconf_nid(NULL, &context, extensions->nid, extensions->value);
        const bool is_added = extension && X509_add_ext(certificate, extension, -1);

        X509_EXTENSION_free(extension);
        if (!is_added)
            return false;
    }
    return true;
}

static bool sign(X509 *certificate, const struct extension *extensions, X509 *issuer,
                 EVP_PKEY *issuer_key)
{
    return add_extensions(certificate, extensions, issuer) &&
           X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) &&
           X509_sign(certificate, issuer_key, EVP_sha256()) > 0;
}

static time_t get_start(const X509 *certificate)
{
    return admin_pem_get_time(X509_get0_notBefore(certificate));
}

/* Lets `next` start no later than `previous`, so that it is valid even if the clock is ahead. */
static bool keep_start(X509 *next, const X509 *previous)
{
    return !previous || get_start(next) <= get_start(previous) ||
           X509_set1_notBefore(next, X509_get0_notBefore(previous));
}

/* A kind of name that the constraints do not mention would be unrestricted. */
static bool add_constraints(X509 *ca, const struct admin_ca_names *permitted)
{
    char value[(ADMIN_CA_NAMES_MAX + 1) * (ADMIN_CA_NAME_BYTES + sizeof(",permitted;DNS:"))];
    struct strbuf text = strbuf_from_buffer(value, sizeof(value));
    const struct extension extensions[] = {
        {NID_name_constraints, value}, {NID_ext_key_usage, "serverAuth"}, {NID_undef, NULL}};
    bool has_dns_name = false, has_ipv4 = false, has_ipv6 = false;
    struct address address;

    strbuf_add(&text, "critical");
    for (size_t i = 0; i < permitted->count; i++) {
        const char *name = permitted->names[i];

        if (address_parse(name, &address) < 0) {
            strbuf_format(&text, ",permitted;DNS:%s", name + strspn(name, "*."));
            has_dns_name = true;
        } else if (address.family == AF_INET) {
            strbuf_format(&text, ",permitted;IP:%s/" IPV4_HOST_MASK, name);
            has_ipv4 = true;
        } else {
            strbuf_format(&text, ",permitted;IP:%s/" IPV6_HOST_MASK, name);
            has_ipv6 = true;
        }
    }
    if (!has_dns_name)
        strbuf_add(&text, ",permitted;DNS:" NO_DOMAIN);
    if (!has_ipv4)
        strbuf_add(&text, ",excluded;IP:0.0.0.0/0.0.0.0");
    if (!has_ipv6)
        strbuf_add(&text, ",excluded;IP:::/::");
    return add_extensions(ca, extensions, ca);
}

static bool copy_extension(X509 *to, const X509 *from, int nid)
{
    const int index = X509_get_ext_by_NID(from, nid, -1);

    return index < 0 || X509_add_ext(to, X509_get_ext(from, index), -1);
}

static bool set_constraints(X509 *next, const X509 *previous,
                            const struct admin_ca_names *permitted)
{
    if (previous)
        return copy_extension(next, previous, NID_name_constraints) &&
               copy_extension(next, previous, NID_ext_key_usage);
    return !permitted || add_constraints(next, permitted);
}

static bool has_constraints(const X509 *ca)
{
    return X509_get_ext_by_NID(ca, NID_name_constraints, -1) >= 0;
}

bool admin_ca_is_constrained(const char *certificate)
{
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects ca = admin_pem_decode_leniently(certificate, NULL);

    return ca.certificate_count > 0 && has_constraints(ca.certificates[0]);
}

void admin_ca_add_permitted_domains(struct admin_ca_names *names, const char *certificate)
{
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects ca = admin_pem_decode_leniently(certificate, NULL);
    char text[ADMIN_CA_NAME_BYTES];
    struct err ignored_err;

    if (ca.certificate_count == 0)
        return;
    NAME_CONSTRAINTS *constraints =
        X509_get_ext_d2i(ca.certificates[0], NID_name_constraints, NULL, NULL);
    for (int i = 0; constraints && i < sk_GENERAL_SUBTREE_num(constraints->permittedSubtrees);
         i++) {
        const GENERAL_SUBTREE *subtree =
            sk_GENERAL_SUBTREE_value(constraints->permittedSubtrees, i);

        format_general_name(subtree->base, false, text);
        if (strcmp(text, NO_DOMAIN) != 0)
            (void)admin_ca_add_name(names, text, &ignored_err);
    }
    NAME_CONSTRAINTS_free(constraints);
}

static void append_alt_name(struct strbuf *text, const char *name)
{
    struct address address;

    strbuf_add_item(text, ",", "%s:%s", address_parse(name, &address) == 0 ? "IP" : "DNS", name);
}

/* OpenSSL checks only whole certificates against constraints, so this signs one and discards it. */
static bool is_permitted(const struct admin_pem_objects *ca, const char *name)
{
    NAME_CONSTRAINTS *constraints =
        X509_get_ext_d2i(ca->certificates[0], NID_name_constraints, NULL, NULL);
    char alt_name[sizeof("DNS:") + ADMIN_CA_NAME_BYTES];
    struct strbuf text = strbuf_from_buffer(alt_name, sizeof(alt_name));
    const struct extension extensions[] = {{NID_subject_alt_name, alt_name}, {NID_undef, NULL}};

    if (!constraints)
        return true;
    append_alt_name(&text, name);
    X509 *sample = new_certificate(ca->key, 0, 0);
    /* Reading the flags makes OpenSSL decode the sample's names. */
    const bool is_valid = sample && sign(sample, extensions, ca->certificates[0], ca->key) &&
                          !(X509_get_extension_flags(sample) & EXFLAG_INVALID) &&
                          NAME_CONSTRAINTS_check(sample, constraints) == X509_V_OK;
    X509_free(sample);
    NAME_CONSTRAINTS_free(constraints);
    return is_valid;
}

/* Fails for a name outside the CA's constraints, or removes it if the request allows that. */
static int apply_constraints(const struct admin_pem_objects *ca,
                             const struct admin_ca_request *request, struct admin_ca_names *names,
                             struct err *err)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < names->count; i++) {
        const char *name = names->names[i];

        if (is_permitted(ca, name))
            memmove(names->names[kept_count++], name, ADMIN_CA_NAME_BYTES);
        else if (!request->may_drop_names || admin_ca_has_name(request->names, name))
            return err_set(err, EPERM,
                           "the CA's name constraints exclude %s; first replace the CA with "
                           "`reghactl certificate replace-ca --permit %s`",
                           name, name);
    }
    names->count = kept_count;
    return 0;
}

/* Signs the CA's next certificate, which becomes the first of at most two. */
static bool sign_ca_certificate(struct admin_pem_objects *ca,
                                const struct admin_ca_names *permitted, time_t now)
{
    X509 *previous = ca->certificates[0], *next = new_certificate(ca->key, now, CA_DAYS);
    char name[32];

    /* The random part distinguishes the CAs of several clusters in a client's trust store. */
    snprintf(name, sizeof(name), "regha CA %08x", (unsigned)randombytes_random());
    if (!next || !keep_start(next, previous) || !set_constraints(next, previous, permitted) ||
        !(previous ? X509_set_subject_name(next, X509_get_subject_name(previous))
                   : set_subject(next, NID_commonName, name)) ||
        !sign(next, ca_extensions, next, ca->key)) {
        X509_free(next);
        return false;
    }
    while (ca->certificate_count > 1)
        X509_free(ca->certificates[--ca->certificate_count]);
    ca->certificates[0] = next;
    ca->certificates[1] = previous;
    ca->certificate_count++;
    return true;
}

/* Decodes the CA, and creates or renews it. Returns 1 if `pair` changed. */
static int load_ca(struct admin_pem_pair *pair, const struct admin_ca_names *permitted, time_t now,
                   struct admin_pem_objects *ca, struct err *err)
{
    struct err cause;

    if (admin_pem_decode_pair(pair->certificate, pair->key, ca, &cause) < 0)
        return err_set(err, EINVAL, ADMIN_CA_CERTIFICATE_PATH " or its key %s", cause.text);
    if (!pair->certificate && !pair->key)
        ca->key = generate_key();
    else if (!ca->key || ca->certificate_count == 0 ||
             X509_check_private_key(ca->certificates[0], ca->key) != 1)
        return err_set(err, ENOKEY,
                       ADMIN_CA_KEY_PATH
                       " is missing or is not the key of " ADMIN_CA_CERTIFICATE_PATH
                       ": restore both, or run reghactl certificate replace-ca");
    else if (get_start(ca->certificates[0]) <= now &&
             admin_pem_get_time(X509_get0_notAfter(ca->certificates[0])) - now >
                 CA_RENEWAL_DAYS * SECONDS_PER_DAY)
        return 0;
    if (!sign_ca_certificate(ca, permitted, now))
        return err_set(err, EIO, "cannot create the CA's certificate");
    const int r = admin_pem_encode_pair(ca, pair, err);
    return r < 0 ? r : 1;
}

/* `expired` is the previous certificate if that has expired, which may mean that the clock is ahead. */
static int issue(const struct admin_pem_objects *ca, const struct admin_ca_request *request,
                 const X509 *expired, struct admin_pem_pair *pair, struct err *err)
{
    const struct admin_ca_names *names = request->names;
    char alt_names[ADMIN_CA_NAMES_MAX * (ADMIN_CA_NAME_BYTES + sizeof(",DNS:"))];
    struct strbuf text = strbuf_from_buffer(alt_names, sizeof(alt_names));
    const struct extension extensions[] = {
        {NID_subject_key_identifier, "hash"},
        {NID_authority_key_identifier, "keyid"},
        {NID_basic_constraints, "critical,CA:FALSE"},
        {NID_key_usage, "critical,digitalSignature"},
        {NID_ext_key_usage, "serverAuth"},
        {NID_subject_alt_name, alt_names},
        {NID_undef, NULL},
    };
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects server = {.key = generate_key(), .certificate_count = 1};
    /* Without a DNS name, GnuTLS would check a common name against the constraints. */
    const int subject_nid =
        has_constraints(ca->certificates[0]) ? NID_organizationName : NID_commonName;

    for (size_t i = 0; i < names->count; i++)
        append_alt_name(&text, names->names[i]);
    server.certificates[0] = new_certificate(server.key, request->now, SERVER_DAYS);
    if (!server.certificates[0] || !keep_start(server.certificates[0], expired) ||
        !set_subject(server.certificates[0], subject_nid, "regha registry") ||
        !sign(server.certificates[0], extensions, ca->certificates[0], ca->key))
        return err_set(err, EIO, "cannot create the registry's certificate");
    return admin_pem_encode_pair(&server, pair, err);
}

int admin_ca_create_token_signer(struct admin_pem_pair *pair, struct err *err)
{
    static const struct extension extensions[] = {{NID_basic_constraints, "critical,CA:FALSE"},
                                                  {NID_key_usage, "critical,digitalSignature"},
                                                  {NID_undef, NULL}};
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects signer = {.key = generate_key(), .certificate_count = 1};
    X509 *certificate = new_certificate(signer.key, BACKDATE_DAYS * SECONDS_PER_DAY, SIGNER_DAYS);

    signer.certificates[0] = certificate;
    if (!certificate || !set_subject(certificate, NID_commonName, "regha token issuer") ||
        !sign(certificate, extensions, certificate, signer.key))
        return err_set(err, EIO, "cannot create the signing key");
    return admin_pem_encode_pair(&signer, pair, err);
}

static bool is_signed_by(const struct admin_pem_objects *server, const struct admin_pem_objects *ca)
{
    return server->certificate_count > 0 && ca->certificate_count > 0 &&
           X509_verify(server->certificates[0], X509_get0_pubkey(ca->certificates[0])) == 1;
}

bool admin_ca_is_issuer(const struct admin_pem_pair *ca, const struct admin_pem_pair *server)
{
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects issuer = admin_pem_decode_leniently(ca->certificate, NULL);
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects subject = admin_pem_decode_leniently(server->certificate, NULL);

    return is_signed_by(&subject, &issuer);
}

time_t admin_ca_get_renewal_time(const X509 *certificate)
{
    const time_t not_after = admin_pem_get_time(X509_get0_notAfter(certificate));

    return not_after - (not_after - get_start(certificate)) / 3;
}

static bool is_due(const struct admin_pem_objects *server, const struct admin_ca_request *request)
{
    const X509 *certificate = server->certificates[0];
    struct admin_ca_names present = {.count = 0};

    admin_ca_add_certificate_names(&present, certificate, true);
    for (size_t i = 0; i < request->names->count; i++)
        if (!admin_ca_has_name(&present, request->names->names[i]))
            return true;
    return !server->key || X509_check_private_key(certificate, server->key) != 1 ||
           request->now < get_start(certificate) ||
           request->now >= admin_ca_get_renewal_time(certificate);
}

static bool has_address(const X509 *certificate)
{
    struct admin_ca_names names = {.count = 0};

    admin_ca_add_certificate_names(&names, certificate, false);
    const size_t dns_name_count = names.count;
    admin_ca_add_certificate_names(&names, certificate, true);
    return names.count > dns_name_count;
}

/* The permitted addresses are dropped too, because a renewal recognizes this case by their absence. */
static bool drop_addresses_if_excluded(const struct admin_pem_objects *ca,
                                       struct admin_ca_names *names)
{
    struct admin_ca_names dns_names = {.count = 0};
    bool has_excluded_address = false;
    struct address address;

    for (size_t i = 0; i < names->count; i++) {
        if (address_parse(names->names[i], &address) < 0)
            memcpy(dns_names.names[dns_names.count++], names->names[i], ADMIN_CA_NAME_BYTES);
        else if (!is_permitted(ca, names->names[i]))
            has_excluded_address = true;
    }
    if (!has_excluded_address || dns_names.count == 0)
        return false;
    *names = dns_names;
    return true;
}

static bool has_wildcard(const struct admin_ca_names *names)
{
    for (size_t i = 0; i < names->count; i++)
        if (names->names[i][0] == '*')
            return true;
    return false;
}

int admin_ca_renew(struct admin_pem_pair *ca, struct admin_pem_pair *server,
                   const struct admin_ca_request *request, struct err *err)
{
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects issuer = {.key = NULL};
    /* A damaged certificate or key is replaced. */
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects current = admin_pem_decode_leniently(server->certificate, server->key);
    struct admin_ca_names names = *request->names;
    const X509 *previous = current.certificates[0];

    if (previous)
        admin_ca_add_certificate_names(&names, previous, false);
    /* A new CA keeps the names in use, but a wildcard would let it sign for a whole foreign domain. */
    const struct admin_ca_names *permitted =
        request->may_drop_names && has_wildcard(&names) ? request->names : &names;
    const int is_ca_changed = load_ca(ca, permitted, request->now, &issuer, err);
    if (is_ca_changed < 0)
        return is_ca_changed;
    const struct admin_ca_request effective = {.names = &names, .now = request->now};
    const bool is_renewal = is_signed_by(&current, &issuer);
    const bool has_only_names = is_renewal && !has_address(previous);
    bool loses_addresses = false;
    if (request->may_drop_addresses || has_only_names)
        loses_addresses = drop_addresses_if_excluded(&issuer, &names) && !has_only_names;
    if (request->only_if_due && is_renewal && !loses_addresses && !is_due(&current, &effective))
        return is_ca_changed;
    int r = apply_constraints(&issuer, request, &names, err);
    if (r < 0)
        return r;
    const bool has_expired =
        previous && admin_pem_get_time(X509_get0_notAfter(previous)) < request->now;
    r = issue(&issuer, &effective, has_expired ? previous : NULL, server, err);
    return r < 0 ? r : 1;
}

int admin_ca_create(struct admin_pem_pair *ret_ca, const struct admin_ca_names *permitted,
                    time_t now, struct err *err)
{
    CLEANUP(admin_pem_free_objects) struct admin_pem_objects objects = {.key = NULL};

    *ret_ca = (struct admin_pem_pair){NULL, NULL};
    return load_ca(ret_ca, permitted, now, &objects, err) < 0 ? -EIO : 0;
}

bool admin_ca_is_from_the_future(const struct admin_pem_pair *ca, time_t now)
{
    CLEANUP(admin_pem_free_objects)
    struct admin_pem_objects objects = admin_pem_decode_leniently(ca->certificate, NULL);

    for (size_t i = 0; i < objects.certificate_count; i++)
        if (get_start(objects.certificates[i]) <= now)
            return false;
    return objects.certificate_count > 0;
}
