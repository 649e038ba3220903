using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>A node without a replica of g0 that is asked about it, with what it tells the two nodes that have one.</summary>
internal sealed class AskedNode
{
    private static readonly NodeName[] Voters = [new("n1"), new("n2")];

    private readonly ClusterNode<int> _node;
    private readonly Queue<ClusterEffect.Tell> _told = [];
    private readonly Queue<object> _answers = [];
    private TimeSpan _now = TimeSpan.FromHours(1);
    private int _requests;

    public AskedNode(MetaState known)
    {
        _node = new ClusterNode<int>(MetaUnderTest.Node(3), MetaUnderTest.Settings(), NewRequest, firstQuestion: 1000);
        Update(known);
    }

    public void Update(MetaState state) => Do(() => _node.ApplyState(state));

    public void Tick() => Do(_node.Tick);

    /// <summary>With so many groups, one configuration, and g0 on both nodes.</summary>
    public static MetaState StateWith(int groups)
    {
        var placements = Enumerable.Range(0, groups + 1).Select(group => new Placement(
            new GroupId(group), 1, [.. Voters.Select((node, i) => new ReplicaPlacement(new ReplicaId((group * 2) + i + 1), node, new DirectoryId(Guid.Empty)))]));
        return new MetaState(
            new ClusterId(Guid.Empty),
            new StoreLimits(),
            ShardCount: 2,
            Version: 10 + groups,
            ImmutableSortedDictionary<NodeName, NodeRecord>.Empty,
            [new Configuration(new ConfigNumber(1), 1, InitialPlan.Spread(2, [new GroupId(1)]))],
            placements.ToImmutableSortedDictionary(placement => placement.Group, placement => placement),
            Epoch: 1,
            EpochHolder: "",
            NextGroup: groups + 1,
            NextReplica: 100);
    }

    public void Ask(TimeSpan wait) => Do(() => _node.AskState(++_requests, wait));

    public void Ask(OperationBody operation, TimeSpan wait) =>
        Do(() => _node.RequestOperation(++_requests, NewRequest(), operation, wait));

    /// <summary>The node's tick, so much later.</summary>
    public void Pass(TimeSpan time)
    {
        _now += time;
        Do(() => _node.Reconcile(() => new NodeFacts(new NodeName("n3"))));
    }

    /// <param name="state">Null: the version that the question names is the newest.</param>
    public void Confirm(ClusterEffect.Tell question, MetaState? state)
    {
        byte[] answer = [.. question.Body[..sizeof(long)].Span, .. state is null ? [] : MetaStateCodec.Encode(state)];
        Do(() => _node.Receive(question.To, ClusterMessageKind.Confirmation, answer));
    }

    /// <summary>It has told other nodes nothing, and nobody an answer.</summary>
    public bool IsSilent => _told.Count + _answers.Count == 0;

    /// <summary>The next message to another node.</summary>
    public ClusterEffect.Tell Told() => _told.Dequeue();

    /// <summary>The next answer to whoever has asked.</summary>
    public object Answer() => _answers.Dequeue();

    private RequestId NewRequest() => new(new Guid(++_requests, 2, 3, new byte[8]));

    private void Do(Action input)
    {
        _node.SetView(new ClusterView(new MonotonicTime((long)_now.TotalMilliseconds), Voters, Voters, [], null, null));
        input();
        while (_node.TryNextEffect(out var effect))
        {
            switch (effect)
            {
                case ClusterEffect.Tell tell:
                    _told.Enqueue(tell);
                    break;
                case ClusterEffect.Adopt { State: var state } when state.Version > _node.Meta!.Version:
                    _node.ApplyState(state);
                    break;
                case ClusterEffect.AnswerState<int> answer:
                    _answers.Enqueue(answer.Answer);
                    break;
                case ClusterEffect.AnswerOperation<int> answer:
                    _answers.Enqueue(answer.Answer);
                    break;
                default:
                    break;
            }
        }
    }
}
