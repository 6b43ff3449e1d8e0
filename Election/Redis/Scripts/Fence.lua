-- The fencing check, prepended to every script that writes under a term. It also compares the holder, because two terms
-- could get the same fencing token after the server loses its data.
local function pass_fence(fence, token, holder)
  local last = redis.call('GET', fence)
  if last then
    local newest, writer = string.match(last, '^(%d+):(.*)$')
    if newest and (tonumber(newest) > tonumber(token) or (newest == token and writer ~= holder)) then return false end
  end
  redis.call('SET', fence, token .. ':' .. holder)
  return true
end
