/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/configtest/tls.h"

#include <string.h>

#include "base/bundle.h"
#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/certificate.h"
#include "supervisord/distribution/registry_yaml.h"

static const char *find_pair_problem(const struct registry_config_info *info, FILE *warnings)
{
    CLEANUP(file_free)
    struct file certificate = {.bytes = NULL};
    CLEANUP(file_free)
    struct file key = {.bytes = NULL};
    struct err ignored_err;

    if (file_read(info->certificate_path, BUNDLE_BYTES_MAX, &certificate, &ignored_err) < 0 ||
        file_read(info->key_path, BUNDLE_BYTES_MAX, &key, &ignored_err) < 0)
        return NULL;
    const char *problem = certificate_find_pair_problem(certificate.bytes, key.bytes);
    explicit_bzero(key.bytes, key.length_bytes);
    const struct certificate_report report =
        certificate_verify(certificate.bytes, time(NULL), NULL);
    /* The check of the registry's files has already reported an expiry. */
    if (!problem && report.verdict != CERTIFICATE_ACCEPTED && report.verdict != CERTIFICATE_EXPIRED)
        fprintf(warnings, "warning: the certificate %s %s\n", info->certificate_path,
                report.reason);
    return problem;
}

bool configtest_tls_check(const struct settings *settings, const struct settings_host_ops *host,
                          FILE *err)
{
    bool is_valid = true;

    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct registry_params *params = &settings->registries[i].params;
        const struct registry_config_info *info;

        if (host->get_registry_info(host->owner, params, &info) < 0)
            continue;
        const char *problem = find_pair_problem(info, err);
        if (!problem)
            continue;
        fprintf(err, "%s: http.tls: the registry cannot start with %s and %s: %s\n",
                params->config_path, info->certificate_path, info->key_path, problem);
        is_valid = false;
    }
    return is_valid;
}
