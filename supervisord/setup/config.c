/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/config.h"

#include <string.h>

/* Appends a single-quoted YAML string. A quote in the value is doubled. */
static void append_yaml_string(struct strbuf *text, const char *value)
{
    strbuf_add(text, "'");
    for (; *value; value++)
        strbuf_add_bytes(text, *value == '\'' ? "''" : value, *value == '\'' ? 2 : 1);
    strbuf_add(text, "'");
}

void setup_config_format_registry_yaml(const struct setup_answers *answers, struct strbuf *text)
{
    const bool is_https = strncmp(answers->minio_url, "https:", 6) == 0;

    strbuf_add_strings(
        text,
        "# A registry that stores in MinIO, for docker-registry 2.8 and Distribution 3.\n"
        "# The same on every node. It holds a secret: mode 0640, of the registry's group.\n"
        "version: 0.1\n"
        "log:\n"
        "  level: warn\n"
        "  accesslog:\n"
        "    disabled: true\n"
        "storage:\n"
        "  s3:\n"
        "    regionendpoint: ",
        answers->minio_url, "\n    region: ", answers->region, "\n    bucket: ", NULL);
    append_yaml_string(text, answers->bucket);
    strbuf_add_strings(text, "\n    accesskey: ", NULL);
    append_yaml_string(text, answers->access_key);
    strbuf_add_strings(text, "\n    secretkey: ", NULL);
    append_yaml_string(text, answers->secret_key);
    strbuf_add_strings(text, "\n    secure: ", is_https ? "true" : "false",
                       "\n"
                       "    v4auth: true\n"
                       "    forcepathstyle: true\n"
                       "  redirect:\n"
                       "    disable: true # clients need not reach MinIO\n"
                       "  delete:\n"
                       "    enabled: true\n"
                       "http:\n"
                       "  addr: :",
                       answers->port, "\n", NULL);
    if (answers->certificate_path[0] != '\0') {
        strbuf_add_strings(text, "  tls:\n    certificate: ", NULL);
        append_yaml_string(text, answers->certificate_path);
        strbuf_add_strings(text, "\n    key: ", NULL);
        append_yaml_string(text, answers->private_key_path);
        strbuf_add_strings(text, "\n", NULL);
    }
    strbuf_add_strings(text,
                       "  draintimeout: 30s # what has begun is finished when the address moves\n"
                       "  headers:\n"
                       "    X-Content-Type-Options: [nosniff]\n",
                       NULL);
}

void setup_config_format_regha_conf(const struct setup_answers *answers, struct strbuf *text)
{
    strbuf_add_strings(text,
                       "# The configuration of regha, the same file on every node: regha.conf(5).\n"
                       "# `reghad -t` checks it; `reghad -t --dump` prints what it comes to.\n"
                       "nodes = (\n",
                       NULL);
    for (size_t i = 0; i < answers->node_count; i++)
        strbuf_add_strings(text, "    { name = \"", answers->nodes[i].name, "\"; address = \"",
                           answers->nodes[i].address,
                           i + 1 < answers->node_count ? "\"; },\n" : "\"; }\n", NULL);
    strbuf_add_strings(text, ");\nvirtual_routers = ( { vrid = ", answers->vrid,
                       "; addresses = ( \"", answers->virtual_address,
                       "\" ); } );\n"
                       "registries = ( { config = \"" SETUP_CONFIG_REGISTRY_PATH
                       "\"; mode = \"active-active\"; } );\n",
                       NULL);
}

static void copy_unquoted(const char *source, size_t length, char *ret_value, size_t size_bytes)
{
    const char quote = length > 1 && strchr("'\"", source[0]) ? source[0] : '\0';
    size_t used_bytes = 0;

    if (quote != '\0' && source[length - 1] != quote)
        return;
    for (size_t i = quote != '\0'; i < length - (quote != '\0') && used_bytes + 1 < size_bytes;
         i++) {
        i += quote == '\'' && source[i] == '\'';
        ret_value[used_bytes++] = source[i];
    }
    ret_value[used_bytes] = '\0';
}

void setup_config_find_yaml_value(const char *yaml, const char *key, char *ret_value,
                                  size_t size_bytes)
{
    const size_t key_length = strlen(key);

    memset(ret_value, 0, size_bytes);
    for (const char *line = yaml; *line; line += strcspn(line, "\n"), line += *line == '\n') {
        const char *p = line + strspn(line, " ");
        if (strncmp(p, key, key_length) != 0 || p[key_length] != ':')
            continue;
        p += key_length + 1;
        p += strspn(p, " ");
        copy_unquoted(p, strcspn(p, strchr("'\"", *p) ? "\r\n" : " \r\n"), ret_value, size_bytes);
        return;
    }
}

/* Formats host:port as clients write it. */
static void format_host_port(const struct setup_answers *answers, char host_port[80])
{
    struct strbuf text = strbuf_from_buffer(host_port, 80);
    const bool is_ipv6 = strchr(answers->virtual_address, ':') != NULL;

    strbuf_add_strings(&text, is_ipv6 ? "[" : "", answers->virtual_address, is_ipv6 ? "]:" : ":",
                       answers->port, NULL);
}

static void add_plain_http_instructions(const char *host_port, struct strbuf *text)
{
    strbuf_add_strings(
        text,
        "The registry speaks plain HTTP, which clients refuse unless they are told, once on "
        "each:\n"
        "\n"
        "  docker: in /etc/docker/daemon.json, and then systemctl restart docker\n"
        "    { \"insecure-registries\": [ \"",
        host_port,
        "\" ] }\n"
        "\n"
        "  podman, skopeo: in /etc/containers/registries.conf.d/regha.conf\n"
        "    [[registry]]\n"
        "    location = \"",
        host_port,
        "\"\n"
        "    insecure = true\n"
        "\n"
        "  containerd: in /etc/containerd/certs.d/",
        host_port,
        "/hosts.toml, where config_path names certs.d\n"
        "    [host.\"http://",
        host_port, "\"]\n\n", NULL);
}

/*
 * Appends how clients install a private CA's certificate. A certificate from a public CA needs no
 * client setup.
 */
static void add_ca_instructions(const char *host_port, struct strbuf *text)
{
    strbuf_add_strings(
        text,
        "The registry speaks TLS. Clients use a name or an address that its certificate is "
        "for; where\na CA of your own has signed it, each client needs the CA's certificate:\n"
        "\n"
        "  docker:         /etc/docker/certs.d/",
        host_port, "/ca.crt\n  podman, skopeo: /etc/containers/certs.d/", host_port, "/ca.crt\n\n",
        NULL);
}

void setup_config_add_client_instructions(const struct setup_answers *answers, bool has_tls,
                                          struct strbuf *text)
{
    char host_port[80];

    format_host_port(answers, host_port);
    (has_tls ? add_ca_instructions : add_plain_http_instructions)(host_port, text);
    strbuf_add_strings(text,
                       "Then, from any of them:\n"
                       "\n"
                       "  docker pull debian:stable-slim\n"
                       "  docker tag debian:stable-slim ",
                       host_port, "/library/debian\n  docker push ", host_port,
                       "/library/debian\n  docker pull ", host_port, "/library/debian\n", NULL);
}

void setup_config_add_join_instructions(const struct setup_answers *answers,
                                        size_t local_node_index, const char *join_path,
                                        const char *sudo_prefix, struct strbuf *text)
{
    if (answers->node_count < 2 || local_node_index == answers->node_count)
        return;
    strbuf_add_strings(
        text, "On each of the other nodes, where regha is installed, too:\n\n  scp ",
        answers->nodes[local_node_index].address, ":", join_path, " . && ", sudo_prefix,
        "reghactl setup --join join\n\n"
        "(That file holds secrets. It is gone with the next start of this machine.)\n\n",
        NULL);
}
