-- Returns a cached value's version and time to live, and the value itself if ARGV[1] is 1.
-- Either key may have been evicted without the other.
local version = redis.call('GET', KEYS[2])
local ttl = redis.call('PTTL', KEYS[1])
if not version or ttl == -2 then return {} end
-- A full server evicts the keys that are used least, and PTTL does not count as a use.
if ttl > 0 then redis.pcall('PEXPIRE', KEYS[1], string.format('%.0f', ttl)) end
if ARGV[1] == '1' then return {version, ttl, redis.call('GET', KEYS[1])} end
-- The version ends with the description of the value's type, which can be long, and which only parsing needs.
local description = string.find(version, ':contract=', 1, true)
if description then version = string.sub(version, 1, description - 1) end
return {version, ttl}
