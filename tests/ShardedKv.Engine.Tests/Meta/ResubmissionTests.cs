using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Tests.Meta;

/// <summary>An operation that the meta group has refused is submitted again under the same id.</summary>
public sealed class ResubmissionTests
{
    [Theory]
    [InlineData(FeatureLevels.Resubmissions, true), InlineData(FeatureLevels.Resubmissions - 1, false)]
    public void It_is_accepted_once_the_cause_has_passed_but_not_at_an_older_level(int level, bool isAccepted)
    {
        var meta = MetaUnderTest.Initialized(level: level, shards: 4);
        var epoch = meta.Acquire();
        meta.Form(epoch, 1, 2, 3);
        meta.Put(0, epoch, 4, 1);
        var newcomer = MetaUnderTest.Node(4);
        var join = new SubmitOperation(meta.NewRequest(), new Join([[newcomer.Name]]));
        var refusal = new MetaRefused("n4 is not a node of this cluster");
        Assert.Equal(refusal, meta.Apply(join));

        meta.Apply(new RegisterNode(meta.NewRequest(), newcomer));
        var reply = meta.Apply(join);

        Assert.Equal<MetaReply>(isAccepted ? new OperationAccepted(join.Request) : refusal, reply);
    }
}
