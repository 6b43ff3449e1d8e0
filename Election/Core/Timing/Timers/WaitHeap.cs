namespace AspireElection.Timing;

/// <summary>
/// A binary min-heap of waits, ordered by due time. Each entry stores its index, so that a wait that is signaled early
/// is removed in logarithmic time, which <see cref="PriorityQueue{TElement, TPriority}"/> cannot do.
/// </summary>
internal sealed class WaitHeap
{
    private WakeSignal[] _heap = new WakeSignal[16];
    private int _count;

    /// <summary>The wait that is due first, or null if there is none.</summary>
    public WakeSignal? First => _count == 0 ? null : _heap[0];

    public int Count => _count;

    public void Add(WakeSignal signal)
    {
        if (_count == _heap.Length)
            Array.Resize(ref _heap, _count * 2);
        SiftUp(signal, _count++);
    }

    public void Remove(WakeSignal signal)
    {
        var index = signal.HeapIndex;
        var last = _heap[--_count];
        _heap[_count] = null!;
        signal.HeapIndex = -1;
        if (last == signal)
            return;
        SiftDown(last, index);
        SiftUp(last, last.HeapIndex);
    }

    private void SiftUp(WakeSignal signal, int index)
    {
        while (index > 0 && _heap[(index - 1) / 2] is var parent && signal.Due < parent.Due)
            index = Put(parent, index, (index - 1) / 2);
        Put(signal, index, index);
    }

    private void SiftDown(WakeSignal signal, int index)
    {
        while ((index * 2) + 1 is var child && child < _count)
        {
            if (child + 1 < _count && _heap[child + 1].Due < _heap[child].Due)
                child++;
            if (_heap[child].Due >= signal.Due)
                break;
            index = Put(_heap[child], index, child);
        }

        Put(signal, index, index);
    }

    private int Put(WakeSignal signal, int index, int nextIndex)
    {
        _heap[index] = signal;
        signal.HeapIndex = index;
        return nextIndex;
    }
}
