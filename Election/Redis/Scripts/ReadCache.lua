-- Returns a cached value's version and time to live, and the value itself unless the caller has that version.
-- Either key may have been evicted without the other.
local version = redis.call('GET', KEYS[2])
local ttl = redis.call('PTTL', KEYS[1])
if not version or ttl == -2 then return {} end
if version == ARGV[1] then return {version, ttl} end
return {version, ttl, redis.call('GET', KEYS[1])}
