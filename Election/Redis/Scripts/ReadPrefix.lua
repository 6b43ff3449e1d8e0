-- Returns the names and values of the hash's fields that start with ARGV[1].
local prefix, found = ARGV[1], {}
local all = redis.call('HGETALL', KEYS[1])
for i = 1, #all, 2 do
  if string.sub(all[i], 1, #prefix) == prefix then
    found[#found + 1] = all[i]
    found[#found + 1] = all[i + 1]
  end
end
return found
