using System.Collections.Concurrent;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;

namespace ShardedKv.MixedWorkload.Generation;

/// <summary>What any client last saw of each key, so that conditions have a fair chance to hold.</summary>
internal sealed class Observations
{
    private readonly ConcurrentDictionary<Key, Revision> _revisions = [];
    private readonly ConcurrentDictionary<Key, string> _values = [];
    private volatile LockHeld? _lastHeld;

    /// <summary>The token in the last reply that granted or renewed the lock.</summary>
    public LockToken? LastToken => _lastHeld?.Token;

    /// <summary>Never a revision that a later write could make.</summary>
    public Revision RevisionOf(Key key) => _revisions.GetValueOrDefault(key, new Revision(int.MaxValue));

    public string ValueOf(Key key) => _values.GetValueOrDefault(key, "0");

    public void Learn(KvRequest request, KvReply whole)
    {
        if (whole is LockHeld held)
        {
            _lastHeld = held;
        }

        foreach (var (operation, reply) in Outcomes.Parts(request, whole))
        {
            if ((reply is Found found ? found.Revision : Outcomes.RevisionMade(reply)) is { Value: > 0 } revision)
            {
                _revisions[operation.Key] = revision;
            }

            var value = (operation, reply) switch
            {
                (_, Found read) => Values.Text(read.Value),
                (_, Counted counted) => FormattableString.Invariant($"{counted.Value}"),
                (Put put, Done) => Values.Text(put.Value),
                (CompareAndSet set, Done) => Values.Text(set.Value),
                _ => null,
            };
            if (value is not null && !Values.IsLarge(value))
            {
                _values[operation.Key] = value;
            }
        }
    }
}
