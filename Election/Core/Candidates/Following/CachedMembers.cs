using System.Collections;

namespace AspireElection;

/// <summary>
/// Marks a member list that a store returned from its cache, without a request. It must not count as a response, or a
/// frozen server would appear available for another lease duration.
/// </summary>
internal sealed class CachedMembers(IReadOnlyList<Member> members) : IReadOnlyList<Member>
{
    public int Count => members.Count;

    public Member this[int index] => members[index];

    public IEnumerator<Member> GetEnumerator() => members.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
