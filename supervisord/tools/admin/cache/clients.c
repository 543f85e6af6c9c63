/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/cache/clients.h"

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/cache/request.h"
#include "supervisord/tools/admin/tls/certificate.h"
#include "supervisord/tools/admin/tls/client.h"
#include "supervisord/tools/admin/tls/public_name.h"

void admin_cache_clients_format_url(const struct admin_target *cache,
                                    char ret_url[REGISTRY_UPSTREAM_ORIGIN_BYTES])
{
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    struct url url = {.port = cache->info.port};
    struct err ignored_err;

    admin_public_name_use_for_caches(cache->change);
    (void)admin_certificate_load(cache, &files, &ignored_err);
    if (!admin_public_name_select_for_images(cache, files.is_from_own_ca, url.host))
        snprintf(url.host, sizeof(url.host), "HOST");
    snprintf(url.scheme, sizeof(url.scheme), "%s", cache->info.uses_tls ? "https" : "http");
    admin_cache_request_format_origin(&url, ret_url);
}

struct mirror {
    char url[REGISTRY_UPSTREAM_ORIGIN_BYTES];
    const char *authority; /* Of `url`. */
    const char *upstream;
    const char *domain; /* The upstream in the names of its images. */
    bool has_own_ca, has_login;
};

static void print_containerd(const struct mirror *mirror, FILE *out)
{
    fprintf(out,
            "# Let containerd pull the images of %s through the cache:\n"
            "%sinstall -D -m 644 /dev/stdin \"/etc/containerd/certs.d/%s/hosts.toml\" <<EOF\n"
            "server = \"%s\"\n"
            "[host.\"%s\"]\n"
            "capabilities = [\"pull\", \"resolve\"]\n",
            mirror->domain, admin_client_get_sudo(), mirror->domain, mirror->upstream, mirror->url);
    if (mirror->has_own_ca)
        fprintf(out, "ca = \"/etc/containerd/certs.d/%s/ca.crt\"\n", mirror->authority);
    fputs("EOF\n", out);
    if (mirror->has_login)
        fprintf(out, "# Kubernetes sends a pull secret only for images that are named %s/IMAGE.\n",
                mirror->authority);
}

static void print_podman(const struct mirror *mirror, FILE *out)
{
    fprintf(
        out,
        "# The same for podman and skopeo:\n"
        "%sinstall -D -m 644 /dev/stdin \"/etc/containers/registries.conf.d/regha-mirror-%s.conf\" <<EOF\n"
        "[[registry]]\n"
        "location = \"%s\"\n"
        "[[registry.mirror]]\n"
        "location = \"%s\"\n"
        "%sEOF\n",
        admin_client_get_sudo(), mirror->domain, mirror->domain, mirror->authority,
        string_has_prefix(mirror->url, "http:") ? "insecure = true\n" : "");
}

static void print_docker(const struct mirror *mirror, FILE *out)
{
    if (strcmp(mirror->upstream, BUNDLE_UPSTREAM_DOCKER_HUB) == 0 && !mirror->has_login)
        fprintf(out,
                "# For docker, add this to /etc/docker/daemon.json and restart docker:\n"
                "#   { \"registry-mirrors\": [ \"%s\" ] }\n",
                mirror->url);
    else
        fprintf(
            out,
            "# docker uses a mirror only for Docker Hub and without a login, so name the cache:\n"
            "#   docker pull %s/IMAGE\n",
            mirror->authority);
}

int admin_cache_clients_print(const struct admin_target *cache, const char *user, struct err *err)
{
    CLEANUP(admin_certificate_free)
    struct admin_certificate_files files = {.is_from_own_ca = false};
    struct mirror mirror = {.upstream = cache->info.upstream.origin,
                            .has_login = cache->info.auth_backend[0] != '\0'};
    FILE *out = cache->change->call->out;

    admin_cache_clients_format_url(cache, mirror.url);
    const int r = admin_certificate_load(cache, &files, err);
    if (r < 0)
        return r;
    mirror.has_own_ca = files.is_from_own_ca;
    mirror.authority = url_split(mirror.url).authority.start;
    mirror.domain = strcmp(mirror.upstream, BUNDLE_UPSTREAM_DOCKER_HUB) == 0
                        ? "docker.io"
                        : url_split(mirror.upstream).authority.start;
    print_containerd(&mirror, out);
    print_podman(&mirror, out);
    print_docker(&mirror, out);
    /* Last, because the prompt of its login would consume the rest of the pasted text. */
    return admin_certificate_print_instructions(cache, user, out, err);
}
