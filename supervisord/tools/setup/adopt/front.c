/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/front.h"

#include <errno.h>
#include <string.h>

#include <sodium.h>

#include "base/strbuf.h"
#include "supervisord/tools/setup/adopt/rules.h"
#include "supervisord/tools/setup/adopt/source/containers.h"
#include "supervisord/tools/setup/adopt/source/proxy.h"
#include "supervisord/tools/setup/adopt/verify.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

#define HTTPS_PORT 443

struct front {
    const struct setup_options *options;
    const struct setup_machine *machine;
    struct setup_source *source;
    struct setup_adopt_access *access;
    struct setup_adopt_record *record;
    struct err *err;
    struct url url;     /* Of the kept proxy. */
    bool has_publisher; /* A neighbor of the registry publishes the URL's port. */
    int result;         /* Of the visits to the containers. */
};

/* Keeping the proxy. */

static void guess_url(const struct front *front, struct strbuf *url)
{
    const struct setup_source *source = front->source;

    if (source->config.info.external_url[0] != '\0')
        strbuf_add(url, source->config.info.external_url);
    else if (front->access->public_name[0] != '\0')
        strbuf_format(url, "https://%s", front->access->public_name);
    else if (source->proxy_file && source->port == HTTPS_PORT && strchr(source->public_name, '.'))
        strbuf_format(url, "https://%s", source->public_name);
}

static int complete_url(struct front *front)
{
    char *text = front->record->proxy.url;
    struct strbuf url = strbuf_from_buffer(text, sizeof(front->record->proxy.url));

    if (front->options->adopt.proxy_url) {
        strbuf_add(&url, front->options->adopt.proxy_url);
    } else {
        guess_url(front, &url);
        if (setup_prompt_text("URL that clients use", text, url.size, front->err) < 0)
            return -ECANCELED;
    }
    if (url.is_truncated || url_parse(text, &front->url) != URL_OK ||
        !string_has_prefix(front->url.scheme, "http"))
        return err_set(front->err, EINVAL,
                       "the proxy's URL must be like https://registry.example.org, without a user");
    size_t length = strlen(text);
    while (text[length - 1] == '/')
        text[--length] = '\0';
    if (front->url.has_path && strcmp(text + length - strlen("/v2"), "/v2") == 0)
        text[length - strlen("/v2")] = '\0';
    return 0;
}

int setup_adopt_front_correct_url(const struct setup_options *options,
                                  struct setup_adopt_record *record, struct err *err)
{
    const struct setup_adopt_kept_proxy former = record->proxy;
    struct front front = {options, .record = record, .err = err};
    int r = complete_url(&front);

    if (r < 0 || strcmp(record->proxy.url, former.url) == 0)
        return r;
    r = setup_adopt_verify_url(&record->proxy, err);
    record->proxy.has_login |= former.has_login;
    return r;
}

static bool is_neighbor(const struct front *front, const struct setup_inspect *container)
{
    const struct setup_process *process = front->source->process;

    return process && process->engine && setup_inspect_is_neighbor(&process->container, container);
}

static bool find_publisher(void *owner, const char *engine, struct setup_inspect *container)
{
    struct front *front = owner;

    (void)engine;
    front->has_publisher = is_neighbor(front, container) &&
                           setup_inspect_find_inner_port(container, front->url.port) != 0;
    return !front->has_publisher;
}

/* While this machine has the VIP, a container connects from its own address, without NAT. */
static bool admit_container(void *owner, const char *engine, struct setup_inspect *container)
{
    struct front *front = owner;
    const bool may_be_proxy = setup_inspect_find_inner_port(container, front->url.port) != 0 ||
                              (!front->has_publisher && is_neighbor(front, container));
    struct setup_inspect_network network;

    (void)engine;
    if (!may_be_proxy)
        return true;
    for (size_t i = 0; front->result == 0 && setup_inspect_get_network(container, i, &network); i++)
        /* A macvlan or overlay network also has other machines. */
        if (network.subnet.family != 0 &&
            setup_check_is_local_address(front->machine, network.gateway))
            front->result =
                allowed_networks_add(&front->record->networks, &network.subnet, front->err);
    return front->result == 0;
}

static int admit_proxy(struct front *front)
{
    struct setup_adopt_record *record = front->record;
    const char *given = front->options->adopt.proxy_addresses;
    char addresses[ALLOWED_NETWORKS_TEXT_BYTES] = "";

    (void)setup_machine_resolve(front->machine, front->url.host, addresses);
    record->networks.is_set = true;
    setup_containers_for_each(find_publisher, front);
    /* Behind NAT, the name of a local proxy resolves to another address. */
    record->proxy.is_local = (front->source->process && setup_source_is_private(front->source)) ||
                             (!given && (front->has_publisher ||
                                         setup_check_is_local_address(front->machine, addresses)));
    if (!given && !record->proxy.is_local) {
        if (setup_prompt_is_interactive(front->options) &&
            setup_prompt_text("Address from which the proxy connects", addresses, sizeof(addresses),
                              front->err) < 0)
            return -ECANCELED;
        if (addresses[0] == '\0')
            return err_set(front->err, EINVAL, "%s does not resolve; give --proxy-address",
                           front->url.host);
        given = addresses;
    }
    record->proxy.is_local |= given && setup_check_is_local_address(front->machine, given);
    if (record->proxy.is_local)
        setup_containers_for_each(admit_container, front);
    if (front->result < 0 || !given)
        return front->result;
    return allowed_networks_parse(given, &record->networks, front->err);
}

/* A firewall that adopt cannot see may have made even a registry with a login private to its proxy. */
static int confirm_bypass(const struct front *front)
{
    const struct allowed_networks *networks = &front->record->networks;
    char text[ALLOWED_NETWORKS_TEXT_BYTES];

    printf("\nOnly the nodes%s%s will reach the cluster. Programs and containers there\n"
           "bypass the proxy's login and rules%s.\n",
           networks->count > 0 ? " and " : "", allowed_networks_format(networks, text),
           front->source->config.info.is_open ? ", and can pull and push without a login" : "");
    if (front->options->adopt.allows_bypass ||
        setup_prompt_confirm_if_interactive(
            front->options, "Let programs on those machines bypass the proxy?", false))
        return 0;
    return err_set(front->err, EPERM, "to keep the proxy, accept that with --allow-bypass");
}

static int keep_proxy(struct front *front)
{
    struct setup_adopt_kept_proxy *proxy = &front->record->proxy;
    uint8_t random_bytes[sizeof(proxy->code) / 2];
    int r = complete_url(front);

    randombytes_buf(random_bytes, sizeof(random_bytes));
    sodium_bin2hex(proxy->code, sizeof(proxy->code), random_bytes, sizeof(random_bytes));
    if (r == 0)
        r = setup_adopt_verify_url(proxy, front->err);
    if (r == 0)
        r = admit_proxy(front);
    if (r == 0)
        r = confirm_bypass(front);
    if (r == 0)
        r = setup_source_keep_proxy(front->source, front->err);
    if (r == 0)
        r = setup_adopt_access_complete_behind_proxy(front->source, front->options, front->access,
                                                     front->err);
    proxy->has_tls_backend = front->access->certificate_path[0] != '\0';
    return r;
}

/* Replacing it. */

/* These options describe a cluster that serves the clients itself. */
static bool can_offer(const struct setup_options *options)
{
    return setup_prompt_is_interactive(options) && options->given.answers.port[0] == '\0' &&
           !options->given.certificate_path && !options->adopt.users_path &&
           !options->adopt.drops_rules;
}

static bool offer(const struct front *front)
{
    return can_offer(front->options) &&
           setup_prompt_confirm("Keep the proxy, and replace only the registry behind it?", true);
}

static bool may_replace_refused_site(const struct front *front)
{
    const struct setup_options *options = front->options;
    const struct setup_source *source = front->source;
    const bool knows_login =
        options->adopt.users_path || source->config.info.auth_backend[0] != '\0' ||
        (options->adopt.allows_open_access && !source->may_have_login_in_proxy);

    if (options->given.answers.port[0] != '\0' && knows_login) {
        fprintf(stderr, "Warning: %s.\n", front->err->text);
        return true;
    }
    fprintf(stderr,
            "To keep the proxy with all that it does, give --keep-proxy URL.\n"
            "To replace the proxy anyway, give --port, --certificate and --users%s.\n",
            source->may_have_login_in_proxy ? "" : " or --open");
    return false;
}

static bool warn_if_name_is_elsewhere(const struct front *front)
{
    char *address = front->access->foreign_address;
    const char *name = front->access->public_name;

    if (!front->source->process || name[0] == '\0' ||
        !setup_machine_resolve(front->machine, name, address) ||
        setup_check_is_local_address(front->machine, address)) {
        address[0] = '\0';
        return false;
    }
    fprintf(stderr,
            "Warning: %s resolves to %s, which is not this machine.\n"
            "If that is a proxy, keep it (--keep-proxy), and change its backend instead of DNS.\n",
            name, address);
    return true;
}

/* No rule of this proxy is known, so a command line that worked before keeps working. */
static int confirm_unknown_proxy(const struct front *front)
{
    const struct setup_source *source = front->source;
    const bool has_proxy =
        source->has_unknown_proxy || (source->port == 0 && front->access->port != source->own_port);

    if (!source->process || !has_proxy || setup_losses_has(&source->losses, SETUP_LOSS_RULE))
        return 0;
    fputs(
        "\nWarning: the cluster takes over only the proxy's TLS and login. Other sites on that port\n"
        "end, and so do rules for addresses, methods or repositories: every user can then push and\n"
        "delete, from any address. --keep-proxy keeps all that. Otherwise, limit the addresses with\n"
        "--allow-from, and the users with roles (`reghactl user`) before the cutover.\n",
        stderr);
    if (front->options->adopt.drops_rules || !setup_prompt_is_interactive(front->options) ||
        setup_prompt_confirm("Replace the proxy, and lose any such rules?", false))
        return 0;
    return err_set(front->err, ECANCELED, "nothing was changed");
}

static int replace_proxy(struct front *front, bool has_offered)
{
    int r = setup_adopt_access_complete_address(front->source, front->options, front->access,
                                                front->err);

    if (r < 0)
        return r;
    if (warn_if_name_is_elsewhere(front) && !has_offered && offer(front))
        return keep_proxy(front);
    const struct setup_adopt_rules_input input = {front->options, front->machine, front->source,
                                                  front->access->port};
    setup_proxy_inspect_for_port(front->source, input.port);
    r = confirm_unknown_proxy(front);
    if (r == 0)
        r = setup_adopt_rules_confirm(&input, front->record, front->err);
    return r < 0 ? r
                 : setup_adopt_access_complete_login(front->source, front->options, front->access,
                                                     front->err);
}

static void print_doubt(const struct front *front, bool is_refused)
{
    const struct setup_source *source = front->source;

    setup_adopt_rules_print(&source->losses, SETUP_LOSS_RULE,
                            "nginx has rules that the cluster cannot take over:", stdout);
    setup_adopt_rules_print(&source->losses, SETUP_LOSS_FEATURE,
                            "nginx does more than the cluster would:", stdout);
    if (source->losses.first || !can_offer(front->options))
        return;
    if (is_refused)
        printf("%s.\n", front->err->text);
    else if (source->has_unknown_proxy)
        puts("Its clients must use a proxy, which may do more than the cluster would.");
    else
        printf("Another program has port %d, and may be a proxy for the registry.\n", HTTPS_PORT);
}

int setup_adopt_front_decide(const struct setup_options *options,
                             const struct setup_machine *machine, struct setup_adoption *adoption,
                             struct err *err)
{
    struct setup_source *source = &adoption->source;
    struct front front = {options,           machine,           source,
                          &adoption->access, &adoption->record, .err = err};

    if (options->adopt.proxy_url)
        return keep_proxy(&front);
    const int r = setup_proxy_inspect(source, machine, err);
    const bool is_in_doubt =
        source->process && (r < 0 || source->losses.first || source->port == 0);
    if (source->proxy_file)
        printf("It is behind nginx (%s).\n", source->proxy_file);
    if (is_in_doubt)
        print_doubt(&front, r < 0);
    if (is_in_doubt && offer(&front))
        return keep_proxy(&front);
    return r < 0 && !may_replace_refused_site(&front) ? r : replace_proxy(&front, is_in_doubt);
}
