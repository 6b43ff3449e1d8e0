-- Returns the current state of the lease.
return state()
