/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/http/tls.h"

#include <errno.h>
#include <string.h>

#include "base/net/ca_store.h"
#include "base/net/ca_store_curl.h"

/*
 * Without a ca_file, trusts the host's CAs. A CA directory, as on Debian, is preferred:
 * libcurl finds a CA there by the hash of its name and need not parse a bundle of over a hundred
 * certificates. Older releases of the RHEL family have only a bundle.
 */
static bool set_trusted_cas(CURL *easy, const struct probe_params *params)
{
    const char *const ca_dir = ca_store_find().directory;
    const bool has_ca_file =
        params->ca_file[0] != '\0' &&
        !(params->also_trust_system_cas && probe_http_tls_is_ca_file_redundant(params->ca_file));

    if (!has_ca_file && ca_dir == NULL)
        return true;
    return curl_easy_setopt(easy, CURLOPT_CAINFO, has_ca_file ? params->ca_file : NULL) ==
               CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_CAPATH,
                            has_ca_file && !params->also_trust_system_cas ? NULL : ca_dir) ==
               CURLE_OK;
}

bool probe_http_tls_is_ca_file_redundant(const char *ca_file)
{
    const struct ca_store store = ca_store_find();

    return store.directory && store.bundle && strcmp(ca_file, store.bundle) == 0;
}

int probe_http_tls_setup(CURL *easy, const struct probe_params *params)
{
    if (params->type == PROBE_TYPE_REGISTRY || params->type == PROBE_TYPE_HTTP) {
        curl_easy_setopt(easy, CURLOPT_CERTINFO, 1L);
        /*
         * Disable TLS session resumption, because the server does not send its certificate in a
         * resumed session.
         */
        curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    }
    const int r = probe_http_tls_reset_trusted_cas(easy, params);
    return r < 0 ? r : probe_http_tls_use_client_cert(easy, params, true);
}

int probe_http_tls_reset_trusted_cas(CURL *easy, const struct probe_params *params)
{
    return ca_store_curl_apply(easy) == 0 && set_trusted_cas(easy, params) ? 0 : -ENOMEM;
}

/* libcurl reads the files for each new connection, so renewed certificates are picked up. */
int probe_http_tls_use_client_cert(CURL *easy, const struct probe_params *params,
                                   bool send_client_cert)
{
    const char *const key = params->key_file[0] != '\0' ? params->key_file : params->cert_file;

    if (params->cert_file[0] == '\0')
        return 0;
    if (curl_easy_setopt(easy, CURLOPT_SSLCERT, send_client_cert ? params->cert_file : NULL) !=
        CURLE_OK)
        return -ENOMEM;
    return curl_easy_setopt(easy, CURLOPT_SSLKEY, send_client_cert ? key : NULL) == CURLE_OK
               ? 0
               : -ENOMEM;
}

char *probe_http_tls_copy_chain(CURL *easy)
{
    struct curl_certinfo *chain = NULL;
    char *text = NULL;
    size_t length;

    if (curl_easy_getinfo(easy, CURLINFO_CERTINFO, &chain) != CURLE_OK || chain == NULL ||
        chain->num_of_certs < 1)
        return NULL;
    FILE *const out = open_memstream(&text, &length);
    if (out == NULL)
        return NULL;
    for (int i = 0; i < chain->num_of_certs; i++)
        for (const struct curl_slist *line = chain->certinfo[i]; line != NULL; line = line->next)
            if (strncmp(line->data, "Cert:", strlen("Cert:")) == 0)
                fputs(line->data + strlen("Cert:"), out);
    fclose(out);
    return text;
}
