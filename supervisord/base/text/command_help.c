/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/text/command_help.h"

#include <stdint.h>
#include <string.h>

#include "base/edit_distance.h"
#include "base/macro.h"
#include "base/strbuf.h"

#define SYNOPSIS_COLUMNS 24

/* With its last lines, the overview must fit a terminal of 80 by 24 characters. */
#define OVERVIEW_NAME_COLUMNS 14
static const char *const overview_commands[] = {
    "setup", "show cluster", "show health", "apply",    "switchover",     "drain",
    "maint", "ready",        "node add",    "user add", "certificate ca", "images",
    "usage", "gc",           "undelete",    "backup",   "restore",
};

const struct command_help command_help_entries[] = {
    {.summary = "Daily work"},
    {"show health", "", "list the current problems, worst first", NULL},
    {"show cluster", "", "show each node's role, health, registry and storage",
     "-w 2s show cluster"},
    {"switchover", "[VROUTER] [to NODE] [--dry-run]",
     "move a virtual router's VIPs gracefully to a healthy node", "switchover to n2"},
    {"drain", "[NODE] [--force] [--once]", "move all VIPs off a node and take it out of service",
     "drain n2"},
    {"maint", "[NODE] [--force]", "drain a node if the storage keeps its quorum without it",
     "maint n2"},
    {"ready", "[NODE]", "return a node to service after a drain or maintenance", "ready n2"},
    {"apply", "[--force | --discard]", "validate and activate the files edited on this node",
     "apply --dry-run"},
    {"usage", "[NAME] [--repository PATTERN]", "show the space that each repository uses", NULL},
    {"gc",
     "[NAME] [--dry-run] [--preview] [--untagged AGE] [--readonly] [--remove-dangling-tags] [--delete-repository REPOSITORY] [--delete-tag REPOSITORY:TAG] [--grace AGE] [--keep-deleted AGE] [--confirm] [--details] [--repository PATTERN] [--stop]",
     "run garbage collection: delete data that no image uses", "gc --dry-run"},
    {"help", "[COMMAND | --all]", "list the commands, or describe one", "help drain"},

    {.summary = "Setup and migration"},
    {"setup", "[OPTION...]", "set up a cluster, or change its settings", "setup --dry-run"},
    {"join", "[OPTION...] [FILE]", "make this machine a node of a cluster", NULL},
    {"adopt", "[OPTION...] [SOURCE]", "replace an existing registry with a cluster",
     "adopt registry --dry-run"},
    {"import", "LOCATION [IMAGE] [--confirm]",
     "add images from another registry's directory or config.yml",
     "import /var/lib/docker-registry --dry-run"},
    {"store move", "OPTION...", "move the images to another storage",
     "store move --create-store /var/lib/garage"},
    {"reset", "[--yes] [--dry-run] [--force]",
     "move this node's files aside, so that setup can start over", "reset --dry-run"},

    {.summary = "Storage and registries"},
    {"images", "[NAME] [PATTERN]", "list the tags with their digest, size and time of push",
     "images 'team/*'"},
    {"verify",
     "[NAME] [--deep] [--repair [--remove-unreadable] [--dry-run] [--readonly] [--confirm]]",
     "list the images that have missing or corrupt data", "verify --deep"},
    {"undelete", "[NAME] [IMAGE] [--run RUN] [--dry-run] [--confirm] [--repository PATTERN]",
     "list the deleted images that can be restored, or restore them", "undelete ci/app:v1"},
    {"show gc", "", "show the latest garbage collection on this node", NULL},
    {"show registries", "", "show the state of this node's registries and the reason for it", NULL},
    {"registry", "[NAME] start|stop|restart|readonly|readwrite",
     "start, stop or restart a registry on this node, or make it read-only", "registry restart"},
    {"registry upgrade", "[--registry NAME] [--dry-run] [--confirm] [--force]",
     "move a registry to Distribution 3, one node at a time", "registry upgrade --dry-run"},
    {"registry downgrade", "[--registry NAME] [--dry-run] [--confirm] [--force]",
     "move a registry back to Distribution 2.8, one node at a time", NULL},
    {"clear failures", "[NAME]", "clear this node's registry failures so that it can start again",
     NULL},
    {"show probes", "[NAME]", "list the health probes, or show one in detail",
     "show probes registry-read"},
    {"disable probe", "NAME", "stop running a probe on this node and ignore its state",
     "disable probe registry-read"},
    {"enable probe", "NAME", "run a disabled probe again", "enable probe registry-read"},
    {"show breakers", "", "show the circuit breaker of each storage server", NULL},

    {.summary = "Backup"},
    {"backup", "[--confirm] [--if-due]", "write a snapshot of the images and the configuration",
     NULL},
    {"backup init", "LOCATION [--force | --keep-key | --key-stdin]",
     "set up a daily backup, and print its recovery key", "backup init /srv/backup"},
    {"backup list", "[--from LOCATION]", "list the snapshots", NULL},
    {"backup check", "[--from LOCATION] [--key-stdin]",
     "read the whole backup, and list its damaged images", NULL},
    {"backup prune", "", "delete old snapshots and the data that only they use", NULL},
    {"backup follow", "LOCATION [--confirm]", "make this empty cluster a second site of a backup",
     "backup follow /srv/backup"},
    {"backup promote", "[--key-stdin [--confirm] [--force]]", "make this second site the main site",
     NULL},
    {"backup demote", "[--confirm]", "save all pushes, and make this site a second site", NULL},
    {"restore", "[IMAGE] [--snapshot NAME] [--from LOCATION] [--confirm] [--merge] [--force]",
     "add images from a backup", "restore ci/app:v1 --dry-run"},

    {.summary = "Users, TLS and keys"},
    {"user add",
     "NAME [--role pull|push|admin [--repository PATTERN]...]... [--catalog] [--password-stdin | --force]",
     "add a user (without --role, an admin), or change its role", "user add alice"},
    {"user passwd", "NAME [--password-stdin]", "give a user a new password", "user passwd alice"},
    {"user remove", "NAME", "remove a user of the registry", "user remove alice"},
    {"user list", "", "list the users of the registry", NULL},
    {"user enable-roles", "[--host NAME | --proxy URL] [--node-proxy] [--port PORT] [--force]",
     "let users have the roles pull, push and admin", "user enable-roles --dry-run"},
    {"user rotate-key", "", "replace the key that signs the clients' tokens", NULL},
    {"certificate show", "", "show the registry's TLS certificate", NULL},
    {"certificate ca", "", "print the certificate of regha's CA for clients",
     "certificate ca >ca.crt"},
    {"certificate renew", "[--if-due [--if-active]]",
     "get a new certificate from regha's CA or certbot", "certificate renew --if-due"},
    {"certificate install", "CERT KEY | --own-ca [--public-name NAME]",
     "turn TLS on with your certificate, or with regha's CA",
     "certificate install fullchain.pem key.pem"},
    {"certificate certbot", "--from FILE | --name NAME | --off",
     "let certbot renew the certificate on any node",
     "certificate certbot --name registry.example.org"},
    {"certificate replace-ca", "[--permit NAME]... | --finish", "replace regha's CA in two steps",
     NULL},
    {"key rotate", "[--all|--resume]", "replace the cluster key and the admin key on all nodes",
     NULL},
    {"key create", "FILE", "create a cluster key", "key create /etc/regha/cluster.key"},
    {"key check", "FILE", "validate a key file and print its fingerprint",
     "key check /etc/regha/cluster.key"},

    {.summary = "Nodes and the service"},
    {"show nodes", "", "list the nodes and their last heartbeats", NULL},
    {"node add", "NAME ADDRESS", "add a node and print its join command", "node add n4 10.0.0.14"},
    {"node replace", "NAME [ADDRESS]", "print the join command for a node's new machine",
     "node replace n3"},
    {"node remove", "NAME... [--force]", "drain and remove nodes, and rotate the keys",
     "node remove n3"},
    {"status", "", "show the state of reghad.service", NULL},
    {"start", "", "start reghad.service", NULL},
    {"stop", "", "stop reghad.service", NULL},
    {"restart", "", "restart reghad.service", NULL},

    {.summary = "Failover and load balancing"},
    {"show routers", "", "list the virtual routers and their VRRP states", NULL},
    {"show vips", "", "show which VIPs are configured on this node", NULL},
    {"show shares", "", "list the load-balanced ports and each node's share", NULL},
    {"show guard", "", "show the self-fencing state of each virtual router", NULL},
    {"show timers", "", "show the worst-case times of failovers, starts and probes", NULL},
    {"failover", "[VROUTER] [to NODE] --force REASON",
     "move the VIPs at once, without checking the target's health",
     "failover to n2 --force the probe is wrong"},
    {"pause", "[NODE] [FOR]", "suspend automatic reactions to probes", "pause n2 30m"},
    {"resume", "[NODE]", "resume automatic reactions to probes after a pause", "resume n2"},

    {.summary = "Diagnostics and scripts"},
    {"show info", "", "show a summary of this node", NULL},
    {"show history", "[N]", "list the last N state changes and their causes", "show history 20"},
    {"show events", "[N]", "list the last N events of all kinds", "show events 50"},
    {"show errors", "", "show the error counters", NULL},
    {"clear counters", "", "reset the error counters that `show errors` prints", NULL},
    {"show processes", "", "list regha's processes on this node", NULL},
    {"show config", "", "print the active configuration", NULL},
    {"show env", "", "print reghad's environment, without secrets", NULL},
    {"show version", "", "print the versions of regha's programs", NULL},
    {"dump support", "", "print this node's full state for a bug report, without secrets",
     "dump support >support.txt"},
    {"wait", "DELAY active|backup|ready [NAME] | DELAY up|heard NAME | DELAY redundant",
     "wait until a condition is met, or until DELAY has passed", "wait 1h redundant"},
    {"nagios", "", "report the health as a Nagios plugin", NULL},

    {.summary = "Configuration, step by step"},
    {"configcheck", "", "validate regha.conf without applying it", NULL},
    {"reload", "", "reload regha.conf", NULL},
    {"show bundle", "", "show the state of the replicated registry configuration", NULL},
    {"bundle diff", "[NAME]", "compare this node's registry files with the published ones", NULL},
    {"bundle publish", "[NAME]", "publish this node's registry configuration to all nodes", NULL},
    {"bundle retry", "[NAME]",
     "publish this node's registry configuration, always with automatic rollback", NULL},
    {"bundle history", "", "list the configuration generations available for rollback", NULL},
    {"bundle rollback", "[NAME] GENERATION",
     "return all nodes to an earlier registry configuration", "bundle rollback 4"},
    {"bundle forget", "[NAME]",
     "let a new or wiped node vote on bundles while another node is unreachable", NULL},

    {.summary = "Internal"}, /* The completion for bash ends at this heading. */
    {"bundle show", "", "an alias of the command `show bundle`", NULL},
    {"bundle admin", "ACTION", "internal; used by reghactl apply and similar commands",
     "bundle admin status"},
    {"prompt", "", "keep the socket connection open for more commands", NULL},
    {"quit", "", "close the socket connection", NULL},
    {"set exit-status", "on|off", "end each response with its exit status, as # rc=N",
     "set exit-status on"},
    {NULL, NULL, NULL, NULL},
};

bool command_help_starts_with(const char *line, const char *start)
{
    const size_t length = strlen(start);

    return length == 0 || (string_has_prefix(line, start) && strchr(" ", line[length]));
}

const struct command_help *command_help_find(const char *line)
{
    const struct command_help *longest = NULL;

    for (const struct command_help *entry = command_help_entries; entry->summary; entry++)
        if (entry->name && command_help_starts_with(line, entry->name) &&
            (!longest || strlen(entry->name) > strlen(longest->name)))
            longest = entry;
    return longest;
}

int command_help_write_synopsis(const struct command_help *command, FILE *out)
{
    return fprintf(out, "%s%s%s", command->name, command->synopsis[0] ? " " : "",
                   command->synopsis);
}

void command_help_write_line(const struct command_help *command, FILE *out)
{
    const int width = command_help_write_synopsis(command, out);

    fprintf(out, "%*s  %s\n", MAX(SYNOPSIS_COLUMNS - width, 0), "", command->summary);
}

void command_help_write_overview(FILE *out)
{
    for (size_t i = 0; i < ARRAY_SIZE(overview_commands); i++)
        fprintf(out, "%-*s  %s\n", OVERVIEW_NAME_COLUMNS, overview_commands[i],
                command_help_find(overview_commands[i])->summary);
    fputs("\nRun reghactl help --all for all commands.\n"
          "Run reghactl COMMAND --help for a command's arguments and an example.\n",
          out);
}

void command_help_write_all(FILE *out)
{
    for (const struct command_help *entry = command_help_entries; entry->summary; entry++) {
        if (entry->name)
            command_help_write_line(entry, out);
        else
            fprintf(out, "%s%s:\n", entry == command_help_entries ? "" : "\n", entry->summary);
    }
}

bool command_help_write_topic(const char *line, FILE *out)
{
    const struct command_help *command = command_help_find(line);
    bool is_found = false;

    if (command) {
        fputs("usage: reghactl ", out);
        command_help_write_synopsis(command, out);
        fprintf(out, "\n\n%c%s. See reghactl(1).\n\nExample: reghactl %s\n",
                command->summary[0] - 'a' + 'A', command->summary + 1,
                command->example ? command->example : command->name);
        return true;
    }
    for (const struct command_help *entry = command_help_entries; entry->summary; entry++) {
        if (entry->name && command_help_starts_with(entry->name, line)) {
            command_help_write_line(entry, out);
            is_found = true;
        }
    }
    return is_found;
}

/* Compares `name` with as many words of `line`. A forgotten first word, as in "health", is one edit. */
static size_t measure_distance(const char *line, const char *name)
{
    const char *second_word = strchr(name, ' ');
    size_t length = strcspn(line, " ");
    char words[EDIT_DISTANCE_WORD_BYTES_MAX];

    if (second_word && strcmp(line, second_word + 1) == 0)
        return 1;
    if (second_word && line[length] == ' ')
        length += 1 + strcspn(line + length + 1, " ");
    snprintf(words, sizeof(words), "%.*s", (int)length, line);
    return edit_distance_compute(words, name);
}

void command_help_write_unknown(const char *line, FILE *out)
{
    const char *best_match = NULL;
    size_t best_distance = SIZE_MAX;

    for (const struct command_help *entry = command_help_entries; entry->summary; entry++) {
        const size_t distance = entry->name ? measure_distance(line, entry->name) : SIZE_MAX;

        /* About a third of a name may be wrong, such as two swapped letters of five. */
        if (distance < best_distance && distance * 3 <= strlen(entry->name) + 1) {
            best_distance = distance;
            best_match = entry->name;
        }
    }
    fprintf(out, "unknown command \"%s\"; ", line);
    if (!best_match)
        fputs("see reghactl help\n", out);
    else if (best_distance == 0)
        fprintf(out, "run it from a shell: reghactl %s\n", best_match);
    else
        fprintf(out, "the closest match is: %s\n", best_match);
}
