namespace AspireElection.Timing;

/// <summary>
/// A binary min-heap of waits, ordered by due time. Each entry stores its index, so that a wait that is signaled early
/// is removed in logarithmic time, which <see cref="PriorityQueue{TElement, TPriority}"/> cannot do.
/// </summary>
internal sealed class SleeperHeap
{
    private Wake[] _heap = new Wake[16];
    private int _count;

    /// <summary>The wait that is due first, or null if there is none.</summary>
    public Wake? First => _count == 0 ? null : _heap[0];

    public int Count => _count;

    public void Add(Wake sleeper)
    {
        if (_count == _heap.Length)
            Array.Resize(ref _heap, _count * 2);
        Rise(sleeper, _count++);
    }

    public void Remove(Wake sleeper)
    {
        var place = sleeper.Place;
        var last = _heap[--_count];
        _heap[_count] = null!;
        sleeper.Place = -1;
        if (last == sleeper)
            return;
        Sink(last, place);
        Rise(last, last.Place);
    }

    private void Rise(Wake sleeper, int place)
    {
        while (place > 0 && _heap[(place - 1) / 2] is var above && sleeper.Due < above.Due)
            place = Put(above, place, (place - 1) / 2);
        Put(sleeper, place, place);
    }

    private void Sink(Wake sleeper, int place)
    {
        while ((place * 2) + 1 is var below && below < _count)
        {
            if (below + 1 < _count && _heap[below + 1].Due < _heap[below].Due)
                below++;
            if (_heap[below].Due >= sleeper.Due)
                break;
            place = Put(_heap[below], place, below);
        }

        Put(sleeper, place, place);
    }

    private int Put(Wake sleeper, int place, int then)
    {
        _heap[place] = sleeper;
        sleeper.Place = place;
        return then;
    }
}
