/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/tls/client.h"

#include <stdlib.h>
#include <string.h>

#include "supervisord/tools/admin/tls/ca.h"

#define PEM_END_LINE     "-----END CERTIFICATE-----"
#define SHELL_SAFE_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789@.:_-"

void admin_client_print_ca(const char *ca_certificate, const char *next_certificate, FILE *out)
{
    const char *end = strstr(ca_certificate, PEM_END_LINE);

    if (end)
        fprintf(out, "%.*s" PEM_END_LINE "\n", (int)(end - ca_certificate), ca_certificate);
    if (next_certificate)
        admin_client_print_ca(next_certificate, NULL, out);
}

/* An operator who uses sudo on the node probably uses it on the clients too. */
const char *admin_client_get_sudo(void)
{
    return getenv("SUDO_USER") ? "sudo " : "";
}

static void print_hosts_command(const struct admin_client_registry *registry, FILE *out)
{
    fprintf(out,
            "# Unless DNS has the name, add it to /etc/hosts. Correct an outdated entry by hand:\n"
            "getent hosts %s || printf '\\n%s %s\\n' | %stee -a /etc/hosts\n",
            registry->host, registry->address, registry->host, admin_client_get_sudo());
}

static void print_system_trust_commands(const char *authority,
                                        const struct admin_client_registry *registry, FILE *out)
{
    /* The file keeps its name when the registry gets another, so no former CA is left behind. */
    const char *host = registry->address ? registry->address : registry->host;
    struct admin_ca_names domains = {.count = 0};

    admin_ca_add_permitted_domains(&domains, registry->ca_certificate);
    admin_ca_add_permitted_domains(&domains, registry->next_ca_certificate);
    fputs("# Trust it in builds and all other tools. It is valid only for the VIPs\n", out);
    for (size_t i = 0; i < domains.count; i++)
        fprintf(out, "# and for %s with all its subdomains\n", domains.names[i]);
    fputs("# Java ignores these limits; see CLIENTS in regha-security(7)\n", out);
    fprintf(out,
            "store=/usr/local/share/ca-certificates update=update-ca-certificates\n"
            "[ ! -d /etc/pki/trust ] || store=/etc/pki/trust/anchors\n"
            "[ ! -d /etc/pki/ca-trust ] || store=/etc/pki/ca-trust/source/anchors "
            "update=update-ca-trust\n"
            "%sinstall -D -m 644 \"/etc/docker/certs.d/%s/ca.crt\" \"$store/regha-%s.crt\"\n"
            "%s$update\n",
            admin_client_get_sudo(), authority, host, admin_client_get_sudo());
}

/* By default the docker command fetches a build's tokens itself, and it does not read certs.d. */
static void print_variables(const char *authority, FILE *out)
{
    fprintf(out,
            "# This CA can sign for any host, so keep it out of the trust store of the system.\n"
            "# Run crane, helm, oras, cosign and syft with\n"
            "#   SSL_CERT_FILE=/etc/docker/certs.d/%s/ca.crt\n"
            "# docker build needs this variable, so add it to your profile too:\n"
            "export BUILDKIT_NO_CLIENT_TOKEN=1\n",
            authority);
}

static bool is_safe_for_system_store(const struct admin_client_registry *registry)
{
    return admin_ca_is_constrained(registry->ca_certificate) &&
           (!registry->next_ca_certificate ||
            admin_ca_is_constrained(registry->next_ca_certificate));
}

/* All three tools read certs.d for each pull, so a pull needs no restart. */
static void print_ca_commands(const struct admin_client_registry *registry, FILE *out)
{
    const char *authority = registry->ca_ports[0].text;

    fprintf(out,
            "# Trust the CA in docker, podman, skopeo and containerd:\n"
            "for tool in docker containers containerd; do\n"
            "%sinstall -D -m 644 /dev/stdin \"/etc/$tool/certs.d/%s/ca.crt\" <<EOF\n",
            admin_client_get_sudo(), authority);
    admin_client_print_ca(registry->ca_certificate, registry->next_ca_certificate, out);
    fputs("EOF\n", out);
    for (size_t i = 1; i < registry->ca_port_count; i++)
        fprintf(
            out,
            "%sinstall -D -m 644 \"/etc/$tool/certs.d/%s/ca.crt\" \"/etc/$tool/certs.d/%s/ca.crt\"\n",
            admin_client_get_sudo(), authority, registry->ca_ports[i].text);
    fputs("done\n"
          "# If containerd used plain HTTP until now, also delete its hosts.toml there.\n",
          out);
    if (is_safe_for_system_store(registry))
        print_system_trust_commands(authority, registry, out);
    else
        print_variables(authority, out);
    fputs("# If a build still gets an x509 error, restart docker. Version 20.10 needs that.\n",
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
            admin_client_get_sudo(), authority, authority, admin_client_get_sudo(), authority,
            authority, authority);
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
    const char *authority = registry->authority.text;

    if (registry->address)
        print_hosts_command(registry, out);
    if (!registry->uses_tls)
        print_plain_http_commands(authority, out);
    else if (!registry->has_own_ca)
        fprintf(out,
                "# If a private CA issued the certificate, copy the CA certificate to\n"
                "#   /etc/{docker,containers,containerd}/certs.d/%s/ca.crt\n"
                "# and, for builds and other tools, add it to the trust store of the system.\n",
                authority);
    if (registry->ca_port_count > 0)
        print_ca_commands(registry, out);
    fputs("# containerd reads certs.d only with config_path = \"/etc/containerd/certs.d\" in the\n"
          "# registry section of its config.toml, and ctr only with --hosts-dir.\n",
          out);
    if (registry->requires_login)
        print_login_commands(authority, registry->user, out);
}
