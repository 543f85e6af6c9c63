/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/tls/client.h"

#include <stdlib.h>
#include <string.h>

#include "base/strbuf.h"
#include "supervisord/tools/admin/tls/ca.h"

#define HTTPS_PORT       443
#define PEM_END_LINE     "-----END CERTIFICATE-----"
#define SHELL_SAFE_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789@.:_-"

/* Formats host and port as they appear in an image name. */
static void format_authority(const struct admin_client_registry *registry, struct strbuf *text)
{
    strbuf_format(text, strchr(registry->host, ':') ? "[%s]" : "%s", registry->host);
    if (!registry->uses_tls || registry->port != HTTPS_PORT)
        strbuf_format(text, ":%u", registry->port);
}

void admin_client_print_ca(const char *ca_certificate, const char *next_certificate, FILE *out)
{
    const char *end = strstr(ca_certificate, PEM_END_LINE);

    if (end)
        fprintf(out, "%.*s" PEM_END_LINE "\n", (int)(end - ca_certificate), ca_certificate);
    if (next_certificate)
        admin_client_print_ca(next_certificate, NULL, out);
}

/* An operator who uses sudo on the node probably uses it on the clients too. */
static const char *get_sudo_prefix(void)
{
    return getenv("SUDO_USER") ? "sudo " : "";
}

/* All three tools read certs.d for each pull, so none needs a restart. */
static void print_ca_commands(const char *authority, const struct admin_client_registry *registry,
                              FILE *out)
{
    fprintf(out,
            "# Trust the CA in docker, podman, skopeo and containerd:\n"
            "for tool in docker containers containerd; do\n"
            "%sinstall -D -m 644 /dev/stdin \"/etc/$tool/certs.d/%s/ca.crt\" <<EOF\n",
            get_sudo_prefix(), authority);
    admin_client_print_ca(registry->ca_certificate, registry->next_ca_certificate, out);
    fputs("EOF\ndone\n"
          "# If containerd used plain HTTP until now, also delete its hosts.toml there.\n",
          out);
}

static void print_plain_http_commands(const char *authority, FILE *out)
{
    fprintf(out,
            "# Allow plain HTTP in podman and skopeo:\n"
            "%sinstall -D -m 644 /dev/stdin \"/etc/containers/registries.conf.d/regha-%s.conf\" "
            "<<EOF\n"
            "[[registry]]\n"
            "location = \"%s\"\n"
            "insecure = true\n"
            "EOF\n"
            "# In containerd:\n"
            "%sinstall -D -m 644 /dev/stdin \"/etc/containerd/certs.d/%s/hosts.toml\" <<EOF\n"
            "[host.\"http://%s\"]\n"
            "EOF\n"
            "# For docker, add this to /etc/docker/daemon.json and restart docker:\n"
            "#   { \"insecure-registries\": [ \"%s\" ] }\n",
            get_sudo_prefix(), authority, authority, get_sudo_prefix(), authority, authority,
            authority);
}

static bool is_shell_safe(const char *word)
{
    return word[strspn(word, SHELL_SAFE_CHARS)] == '\0';
}

/* Only the last line is a command, because its password prompt would consume any pasted rest. */
static void print_login_commands(const char *authority, const char *user, FILE *out)
{
    const char *name = user && is_shell_safe(user) ? user : "USER";
    const char *quote = is_shell_safe(authority) ? "" : "'";

    fprintf(out,
            "# Log in. Kubernetes needs an image pull secret, and ctr needs --user %s.\n"
            "# podman and skopeo take the same arguments as docker:\n"
            "docker login --username %s %s%s%s\n",
            name, name, quote, authority, quote);
}

void admin_client_print_instructions(const struct admin_client_registry *registry, FILE *out)
{
    char authority[ADMIN_CA_NAME_BYTES + sizeof("[]:65535")];
    struct strbuf text = strbuf_from_buffer(authority, sizeof(authority));

    format_authority(registry, &text);
    if (!registry->uses_tls)
        print_plain_http_commands(authority, out);
    else if (registry->ca_certificate)
        print_ca_commands(authority, registry, out);
    else
        fprintf(out,
                "# If a private CA issued the certificate, copy the CA certificate to\n"
                "#   /etc/{docker,containers,containerd}/certs.d/%s/ca.crt\n",
                authority);
    fputs("# containerd reads certs.d only with config_path = \"/etc/containerd/certs.d\" in the\n"
          "# registry section of its config.toml, and ctr only with --hosts-dir.\n",
          out);
    if (registry->requires_login)
        print_login_commands(authority, registry->user, out);
}
