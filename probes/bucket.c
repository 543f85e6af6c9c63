/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/bucket.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/net/url.h"
#include "base/strbuf.h"
#include "probes/credential.h"
#include "probes/http/tls.h"
#include "probes/request.h"

static size_t length_without_trailing_slashes(const char *string)
{
    size_t length = strlen(string);

    while (length > 0 && string[length - 1] == '/')
        length--;
    return length;
}

/*
 * Returns true if the probe uses the same S3 endpoint and bucket as the registry. This holds for
 * the probes that regha creates automatically. A probe defined in regha.conf may use the registry's
 * credentials with another server.
 */
static bool uses_registry_s3_endpoint(const struct probe_params *params,
                                      const struct s3_config *config)
{
    const char *const scheme = config->use_plain_http ? "http://" : "https://";
    const size_t length = length_without_trailing_slashes(params->url);
    char endpoint[S3_URL_BYTES + sizeof("https://")];

    if (params->server_name[0] != '\0' || strcmp(params->bucket.name, config->bucket) != 0)
        return false;
    if (config->endpoint[0] == '\0')
        return strstr(params->url, ".amazonaws.com") != NULL;
    (void)snprintf(endpoint, sizeof(endpoint), "%s%s",
                   strstr(config->endpoint, "://") != NULL ? "" : scheme, config->endpoint);
    return length_without_trailing_slashes(endpoint) == length &&
           memcmp(params->url, endpoint, length) == 0;
}

/*
 * Clears the registry's encryption, ACL and storage class settings, which a different bucket may
 * reject.
 */
static void clear_s3_write_options(struct s3_config *config)
{
    config->server_side_encryption = false;
    config->kms_key_id[0] = config->object_acl[0] = config->storage_class[0] = '\0';
}

/* Points the S3 configuration at the probe's own URL, with path-style requests and no proxy. */
static int set_s3_endpoint_from_probe_url(struct s3_config *config,
                                          const struct probe_params *params)
{
    char url[PROBE_REQUEST_URL_BYTES];

    probe_request_build_url(params, PROBE_STEP_FIRST_REQUEST, url);
    (void)snprintf(config->region, sizeof(config->region), "%s", params->bucket.region);
    (void)snprintf(config->bucket, sizeof(config->bucket), "%s", params->bucket.name);
    config->use_virtual_hosted_style = config->use_transfer_acceleration = false;
    config->http_proxy[0] = config->https_proxy[0] = '\0';
    config->ca_file[0] = config->ca_directory[0] = '\0';
    return strbuf_format_exact(config->endpoint, sizeof(config->endpoint), "%s", url);
}

static int read_credentials(struct s3_config *config, const char *name, struct err *err)
{
    struct probe_credential credential;
    const int r = probe_credential_read(name, &credential, err);

    if (r == 0) {
        (void)snprintf(config->access_key, sizeof(config->access_key), "%s", credential.user);
        (void)snprintf(config->secret_key, sizeof(config->secret_key), "%s", credential.password);
    }
    probe_credential_wipe(&credential);
    return r;
}

int probe_bucket_load_s3_config(struct probe_bucket_state *state, const struct probe_params *params,
                                const struct probe_s3_config_source *s3_config_source,
                                struct err *err)
{
    struct s3_config config = {.endpoint = ""};
    int r = 0;

    if (params->registry_config_path[0] == '\0')
        r = read_credentials(&config, params->credential_name, err);
    else if (s3_config_source->get_s3_config == NULL ||
             s3_config_source->get_s3_config(s3_config_source->owner, params->registry_config_path,
                                             &config) < 0)
        r = err_set(err, ENOENT, "%s contains no S3 access key and secret key",
                    params->registry_config_path);
    if (strcmp(params->bucket.name, config.bucket) != 0)
        clear_s3_write_options(&config);
    if (!uses_registry_s3_endpoint(params, &config) &&
        set_s3_endpoint_from_probe_url(&config, params) < 0)
        r = err_set(err, ENAMETOOLONG, "the URL of the S3 endpoint is too long");
    if (params->ca_file[0] != '\0')
        config.ca_file[0] = config.ca_directory[0] = '\0';
    if (probe_http_tls_is_ca_file_redundant(config.ca_file))
        config.ca_file[0] = '\0';
    config.skip_tls_verify = !params->tls_verify;
    if (r == 0)
        state->s3_config = config;
    explicit_bzero(&config, sizeof(config));
    return r;
}

/* The content is random, because a store can compress blocks and skip those that it already has. */
static void generate_test_object(struct probe_bucket_state *state,
                                 const struct probe_bucket_params *bucket)
{
    (void)snprintf(state->object_key, sizeof(state->object_key), "%s%s%s", bucket->write_key,
                   bucket->writer_name[0] != '\0' ? "-" : "", bucket->writer_name);
    randombytes_buf(state->content, PROBE_BUCKET_OBJECT_BYTES);
    for (size_t i = 0; i < PROBE_BUCKET_OBJECT_BYTES; i++)
        if (state->content[i] == '\0')
            state->content[i] = 1;
}

struct s3_request probe_bucket_build_request(struct probe_bucket_state *state,
                                             const struct probe_params *params, unsigned step)
{
    const char *const version_id =
        state->undeleted_version_id[0] != '\0' ? state->undeleted_version_id : NULL;

    if (step == PROBE_STEP_S3_WRITE) {
        generate_test_object(state, &params->bucket);
        return (struct s3_request){"PUT", state->object_key, .body = state->content,
                                   .is_dry_run_write = version_id != NULL};
    }
    if (step == PROBE_STEP_S3_READ_BACK)
        return (struct s3_request){"GET", .object_key = state->object_key};
    if (step == PROBE_STEP_S3_DELETE)
        return (struct s3_request){"DELETE", state->object_key,
                                   .query = {{"versionId", version_id}}};
    return (struct s3_request){params->method == PROBE_METHOD_HEAD ? "HEAD" : "GET",
                               .object_key = params->bucket.read_key};
}

void probe_bucket_record_write(struct probe_bucket_state *state, const struct probe_reply *reply)
{
    if (reply->status == 200)
        memcpy(state->undeleted_version_id, reply->version_id, sizeof(state->undeleted_version_id));
}

bool probe_bucket_is_written_content(const struct probe_bucket_state *state,
                                     const struct probe_reply *reply)
{
    return reply->body_buffer_used_bytes == PROBE_BUCKET_OBJECT_BYTES &&
           memcmp(reply->body_buffer, state->content, PROBE_BUCKET_OBJECT_BYTES) == 0;
}

void probe_bucket_record_delete(struct probe_bucket_state *state, const struct probe_reply *reply)
{
    if (reply->status / 100 == 2 || reply->status == 404)
        state->undeleted_version_id[0] = '\0';
}

void probe_bucket_free(struct probe_bucket_state *state)
{
    if (state != NULL)
        explicit_bzero(state, sizeof(*state));
    free(state);
}
