/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/nginx_names.h"

#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/distribution/yaml_value.h"

static const char harmless_names[] =
    /* The site. */
    "listen server_name auth_basic auth_basic_user_file add_header more_set_headers "
    "more_clear_headers root index error_page default_type charset charset_types expires etag "
    "server_tokens absolute_redirect port_in_redirect server_name_in_redirect "
    /* Logs. */
    "access_log error_log log_format log_not_found log_subrequest open_log_file_cache "
    "rewrite_log set_real_ip_from real_ip_header real_ip_recursive "
    /* Definitions, which have no effect until another directive uses them. */
    "upstream map geo split_clients types limit_req_zone limit_conn_zone limit_req_status "
    "limit_conn_status proxy_cache_path geoip_country geoip_city geoip2 types_hash_max_size "
    "types_hash_bucket_size server_names_hash_max_size server_names_hash_bucket_size "
    "map_hash_max_size map_hash_bucket_size variables_hash_max_size variables_hash_bucket_size "
    /* Connections of clients. */
    "aio directio output_buffers chunked_transfer_encoding send_timeout sendfile "
    "sendfile_max_chunk http2 http3 large_client_header_buffers ignore_invalid_headers "
    "underscores_in_headers reset_timedout_connection tcp_nodelay tcp_nopush "
    "client_max_body_size client_body_buffer_size client_body_in_file_only "
    "client_body_in_single_buffer client_body_temp_path client_body_timeout "
    "client_header_buffer_size client_header_timeout "
    /* TLS. */
    "ssl ssl_buffer_size ssl_certificate ssl_certificate_key ssl_ciphers ssl_conf_command "
    "ssl_dhparam ssl_early_data ssl_ecdh_curve ssl_password_file ssl_prefer_server_ciphers "
    "ssl_protocols ssl_session_cache ssl_session_ticket_key ssl_session_tickets "
    "ssl_session_timeout ssl_stapling ssl_stapling_file ssl_stapling_responder "
    "ssl_stapling_verify ssl_trusted_certificate ssl_verify_depth "
    /* Connections to the registry. */
    "proxy_pass proxy_bind proxy_buffer_size proxy_buffering proxy_buffers "
    "proxy_busy_buffers_size proxy_connect_timeout proxy_force_ranges "
    "proxy_headers_hash_bucket_size proxy_headers_hash_max_size proxy_hide_header "
    "proxy_http_version proxy_ignore_client_abort proxy_ignore_headers proxy_intercept_errors "
    "proxy_limit_rate proxy_max_temp_file_size proxy_no_cache proxy_pass_header "
    "proxy_pass_request_headers proxy_read_timeout proxy_redirect proxy_request_buffering "
    "proxy_send_timeout proxy_set_header proxy_socket_keepalive proxy_temp_file_write_size "
    "proxy_temp_path proxy_pass_request_body proxy_pass_trailers proxy_send_lowat proxy_store "
    "proxy_store_access "
    /* Settings of modules, which handle no request by themselves. */
    "passenger_root passenger_ruby passenger_instance_registry_dir passenger_max_pool_size "
    "lua_package_path lua_package_cpath lua_shared_dict js_import js_path perl_modules "
    "vhost_traffic_status_zone";

/* No directive of these families restricts a request that nginx forwards to the registry. */
static const char *const harmless_families[] = {
    "gzip",       "brotli",          "keepalive_",  "lingering_",    "http2_",
    "resolver",   "open_file_cache", "proxy_cache", "proxy_cookie_", "proxy_next_upstream",
    "proxy_ssl_", "fastcgi_",        "uwsgi_",      "scgi_"};

bool setup_nginx_names_is_harmless(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(harmless_families); i++)
        if (string_has_prefix(name, harmless_families[i]))
            return true;
    return yaml_value_is_choice(harmless_names, name, true);
}

bool setup_nginx_names_is_feature(const char *name)
{
    return yaml_value_is_choice("set alias autoindex try_files sub_filter sub_filter_once "
                                "limit_req limit_conn limit_rate limit_rate_after",
                                name, true);
}

bool setup_nginx_names_may_restrict(const char *name)
{
    static const char *const parts[] = {
        /* Logins and filters. */
        "auth", "access", "acl", "allow", "deny", "denied", "block", "list", "ipset", "oidc", "jwt",
        "token", "shib", "ssl", "verify", "sec", "waf", "protect", "guard", "rule", "cookie",
        /* Code, and whatever else can replace a request. */
        "lua", "js_", "perl", "ruby", "wasm", "rewrite", "method", "set_body"};

    for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
        if (strcasestr(name, parts[i]))
            return true;
    return false;
}

bool setup_nginx_names_is_restricting(const char *name)
{
    return yaml_value_is_choice(
        "allow deny satisfy auth_request auth_pam auth_ldap auth_jwt ssl_client_certificate "
        "ssl_verify_client access_by_lua_file access_by_lua_block js_access modsecurity",
        name, true);
}
