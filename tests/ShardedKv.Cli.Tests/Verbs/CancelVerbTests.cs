using ShardedKv.Cli.Operations;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Node.Http;
using ShardedKv.Raft;

namespace ShardedKv.Cli.Tests.Verbs;

public sealed class CancelVerbTests
{
    private static readonly List<ListedOperation> Listed =
    [
        Of(1, new Drain([new NodeName("n2")]) { Retirement = Retirement.IsReplaced }),
        Of(2, new Drain([new NodeName("n2"), new NodeName("n4")])),
        Of(3, new Move(new ShardId(7), new GroupId(1))),
        Of(4, new Move(new ShardId(7), new GroupId(2))),
        Of(5, new Leave([new GroupId(2)])),
        Of(6, new Drain([new NodeName("n5")]), new OperationRefused("it was cancelled")),
        new(new OperationDocument($"{7:x32}", "split", "done")),
    ];

    [Theory]
    [InlineData("n2", 2), InlineData("n4", 2), InlineData("g2", 5)]
    public void A_name_stands_for_the_pending_operation_that_an_operator_has_begun(string name, int id) =>
        Assert.Equal($"{id:x32}", CancelVerb.Choose(Listed, name).Document.Operation);

    [Theory]
    [InlineData("n5", "No pending operation concerns 'n5'.")]
    [InlineData("s7", "03 (move s7 to g1); 00000000000000000000000000000004 (move s7 to g2)")]
    public void A_name_of_no_operation_or_of_several_is_refused(string name, string words)
    {
        var refusal = Assert.Throws<UsageException>(() => CancelVerb.Choose(Listed, name));

        Assert.Equal(ExitCode.Refused, refusal.Code);
        Assert.Contains(words, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_list_tells_a_replacement_from_a_drain_and_shows_unknown_kinds() => Assert.Equal(
        [
            "ID                                OPERATION                   STATE",
            "00000000000000000000000000000001  replace n2, which has left  pending",
            "00000000000000000000000000000006  drain n5                    refused: it was cancelled",
            "00000000000000000000000000000007  split                       done",
            "",
        ],
        OperationsVerb.TableOf([Listed[0], Listed[5], Listed[6]]).Split(Environment.NewLine));

    private static ListedOperation Of(int id, OperationBody body, OperationOutcome? outcome = null) =>
        new(OperationJson.Of(new Operation(new(Guid.Parse($"{id:x32}")), body, [], outcome ?? OperationPending.Instance)));
}
