# SPDX-License-Identifier: GPL-2.0-or-later
regha_pure(supervisord/issuer digest_cache grant scope)
target_link_libraries(supervisord_issuer_pure PUBLIC supervisord_base_pure)

# Separate, because reghad links the messages and regha-admin the signing.
add_library(issuer_message STATIC message.c)
target_link_libraries(issuer_message PUBLIC base)
add_library(issuer_token STATIC token.c)
target_link_libraries(issuer_token PUBLIC supervisord_issuer_pure base PkgConfig::CRYPTO PkgConfig::JSON
  PkgConfig::SODIUM)

add_library(issuer STATIC apr1.c forwarded.c login.c request.c service.c statistics.c)
target_link_libraries(issuer PUBLIC issuer_message issuer_token http_listener PkgConfig::CRYPT)
regha_program(regha-issuer main.c)
target_link_libraries(regha-issuer PRIVATE issuer)
