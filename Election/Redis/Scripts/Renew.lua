-- Extends the lease and publishes its new expiry, from which the other nodes schedule their next attempt.
local token, lease_ms = ARGV[3], ARGV[4]

if redis.call('GET', lease_key) ~= token .. ':' .. candidate then return 0 end
local copy = lease_copy(token, microseconds(), lease_ms)
redis.call('PEXPIRE', lease_key, lease_ms)
redis.call('HSET', term_key, 'copy', copy, 'lease', lease_ms)
publish_state()
return 1
