using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Actors.Recoveries;

/// <summary>A survivor's part in a recovery: it says what it has, and carries out orders.</summary>
internal static class LocalRecovery
{
    public static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);

    public static void AnswerCalls(NodeCalls calls, IActorRef node)
    {
        calls.Handle(NodeCallKind.Survey, async _ => SurveyCodec.Encode(await SurveyAsync(node).ConfigureAwait(false)));
        calls.Handle(NodeCallKind.RecoveryOrders, body =>
        {
            node.Tell(SurveyCodec.DecodeOrders(body), ActorRefs.NoSender);
            return Task.FromResult<byte[]>([]);
        });
    }

    /// <summary>On the node actor.</summary>
    public static SurveyDraft Draft(NodeParts node)
    {
        var (self, replicas) = (node.Self, node.Replicas.Replicas.All.ToList());
        var heard = node.Peers.Addresses().Select(peer => peer.Node)
            .Except(node.Peers.Silent(RecoveryPlanner.SilenceMin));
        var survey = new NodeSurvey(
            self.Record(),
            node.IsOpen ? self.Cluster : null,
            node.Meta,
            [.. heard],
            [.. replicas.Select(replica => ReplicaSurvey.Of(self.Node, replica))])
        {
            Contacts = node.Standby.Record.Contacts,
            CaughtUpAt = node.Standby.Record.CaughtUpAt,
        };
        return new SurveyDraft(
            survey,
            replicas.Where(replica => replica.IsRunningOnOwnStore)
                .ToImmutableDictionary(replica => replica.Group, replica => replica.Actor!));
    }

    /// <summary>On the node actor.</summary>
    public static void CarryOut(RecoveryOrders orders, NodeParts node)
    {
        foreach (var halt in orders.Halts)
        {
            if (node.Replicas.Replicas.Find(halt.Group) is { IsRunningOnOwnStore: true } replica)
            {
                replica.Actor!.Tell(halt, ActorRefs.NoSender);
            }
        }

        if (orders.State is { } state && state.Cluster == node.Self.Cluster && RecoveryRecord.IsLater(state, node.Meta))
        {
            node.Run(node.Core.Recovered(state));
        }
    }

    private static async Task<NodeSurvey> SurveyAsync(IActorRef node)
    {
        var (survey, running) = await node.Ask<SurveyDraft>(new SurveyQuery(), AskTimeout).ConfigureAwait(false);
        var replicas = await Task.WhenAll(survey.Replicas.Select(async replica => replica with
        {
            State = running.TryGetValue(replica.Group, out var actor)
                ? await FindingsAsync(actor).ConfigureAwait(false)
                : null,
        })).ConfigureAwait(false);
        return survey with { Replicas = [.. replicas] };
    }

    private static async Task<ReplicaFindings?> FindingsAsync(IActorRef replica)
    {
        try
        {
            return await replica.Ask<ReplicaFindings>(new FindingsQuery(), AskTimeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
