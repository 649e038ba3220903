using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Cuts;

/// <summary>Takes a consistent cut by leading every group through the steps of <see cref="CutPhase"/>. Each step begins
/// when all groups have answered the previous one.</summary>
/// <remarks>
/// <para>There is an instant after the last pin and before the first check. If every check succeeds, each group's
/// snapshot was its committed state at that instant. The cut is therefore a state that the cluster really had, and no
/// clock is needed. It is abandoned if a step fails, if another replica answers after the pin, or if the groups do not
/// serve every shard exactly once.</para>
/// <para>The holds could be in the logs instead, where they would survive elections. That would take three more entries
/// in each group, a feature level and free disk space, and an election takes longer than writes may wait anyway.</para>
/// </remarks>
internal sealed class CutCoordinator(Guid cut) : Coordinator
{
    private Configuration _configuration = Configuration.Empty;
    private KeyHashing _hashing;
    private RoutingKey[] _routes = [];
    private CutAnswer[] _answers = [];
    private CutPhase _phase = CutPhase.Probe;
    private int _missing;
    private KvReply? _result;

    public override bool IsScan => false;

    public override KvReply? Answer => _result;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        (_configuration, _hashing) = (configuration, hashing);
        _routes = [.. configuration.Shards.DistinctBy(shard => shard.Group).Select(shard =>
            new RoutingKey((uint)shard.Range.First))];
        _answers = new CutAnswer[_missing = _routes.Length];
        return [.. _routes.Select(place => new CutStep(cut, CutPhase.Probe, place))];
    }

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        if (reply is not CutAnswer { HasFailed: false } answer
            || (_phase > CutPhase.Pin
                && (answer.Group, answer.Replica) != (_answers[part].Group, _answers[part].Replica)))
        {
            Abandon(FailureOf(reply));
            return null;
        }

        _answers[part] = answer;
        if (--_missing == 0)
        {
            Advance();
        }

        return null;
    }

    private void Advance()
    {
        // No group serves a shard between its freeze and its installation.
        var served = _answers.SelectMany(answer => answer.Shards).Order();
        if (!served.SequenceEqual(_configuration.Shards.Select(shard => shard.Shard).Order()))
        {
            Abandon(new Unavailable("the cut was abandoned because a shard is changing its group"));
            return;
        }

        if (_phase == CutPhase.Keep)
        {
            _result = new CutTaken(_answers
                .SelectMany(answer => answer.Shards, (answer, shard) =>
                    (shard, new CutPlace(cut, answer.Group.Value, answer.Replica.Value)))
                .ToImmutableSortedDictionary(pair => pair.shard, pair => pair.Item2));
            return;
        }

        (_phase, _missing) = (_phase + 1, _routes.Length);
        var decisions = _answers.SelectMany(answer => answer.Decisions)
            .ToLookup(decision => _configuration.Find(RoutingKey.Of(decision.Waiting.Span, _hashing))!.Shard);
        foreach (var (part, answer) in _answers.Index())
        {
            ImmutableArray<CutDecision> own = [.. answer.Shards.SelectMany(shard => decisions[shard])];
            PendingParts.Enqueue(
                (part, new CutStep(cut, _phase, _routes[part]) { At = answer.Applied, Decisions = own }));
        }
    }

    private Unavailable FailureOf(KvReply reply) => reply switch
    {
        CutAnswer when _phase is CutPhase.Pin or CutPhase.Check => new Unavailable(
            "the cut was abandoned because writes had to go on before all groups had answered. "
            + "If that keeps happening, raise sharded-kv.backup.write-hold-max on all nodes"),
        CutAnswer when _phase is CutPhase.Probe => new Unavailable(
            "a node keeps as many cuts as it can, so another backup has to end first; or it cannot read its store"),
        CutAnswer => new Unavailable("the cut was abandoned because a group's leader could not keep it"),
        _ => new Unavailable("the cut was abandoned because a group did not answer in time"),
    };

    private void Abandon(KvReply failure)
    {
        if (_result is null && _phase > CutPhase.Probe)
        {
            QueueCleanUps(_routes.Select(place => new CutStep(cut, CutPhase.Drop, place)));
        }

        _result ??= failure;
    }
}
