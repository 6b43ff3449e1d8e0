using System.Runtime.CompilerServices;
using System.Text;
using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Billing;

/// <summary>A statement of the billing transaction that the server has executed.</summary>
internal enum BillingStep
{
    /// <summary>The lookup of the fence table. On PostgreSQL, the same request usually locks the fence.</summary>
    BeforeFence,
    Inserted,
    Committed,
}

/// <summary>Reports each step of a replica's billing transactions before the replica receives its response.</summary>
internal sealed class BillingProxy : TcpProxy
{
    private readonly ConditionalWeakTable<ProxiedConnection, Session> _sessions = [];

    public BillingProxy(int target, Action<BillingStep, ProxiedConnection> onStep)
        : base(target)
    {
        ToServer.OnChunk = (connection, bytes) =>
            _sessions.GetOrCreateValue(connection).OnRequest(Encoding.Latin1.GetString(bytes.Span));
        ToNode.OnChunk = (connection, _) =>
        {
            if (_sessions.GetOrCreateValue(connection).TakeStep() is { } step)
                onStep(step, connection);
        };
    }

    private sealed class Session
    {
        private readonly Lock _gate = new();
        private BillingStep? _step;
        private bool _hasInserted;

        public void OnRequest(string text)
        {
            lock (_gate)
            {
                if (Has("election_fence") && (Has("to_regclass") || Has("information_schema")))
                    _step = BillingStep.BeforeFence;
                else if (Has("INSERT INTO invoices"))
                    _step = BillingStep.Inserted;
                else if (_hasInserted && (Has("COMMIT\0") || text.EndsWith("commit", StringComparison.Ordinal)))
                    _step = BillingStep.Committed;

                if (_step is not null || Has("ROLLBACK"))
                    _hasInserted = _step == BillingStep.Inserted;
            }

            bool Has(string part) => text.Contains(part, StringComparison.Ordinal);
        }

        public BillingStep? TakeStep()
        {
            lock (_gate)
            {
                var step = _step;
                _step = null;
                return step;
            }
        }
    }
}
