using System.Text;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Node.Http;

namespace ShardedKv.Node.Tests.Http;

public class JsonConditionTests
{
    [Theory]
    [InlineData("'ifPresent':false", typeof(IfAbsent))]
    [InlineData("'ifAbsent':false", typeof(IfPresent))]
    [InlineData("'ifAbsent':true,'ifPresent':false", typeof(IfAbsent))]
    [InlineData("'ifAbsent':false,'ifPresent':true", typeof(IfPresent))]
    [InlineData("'ifRevision':3,'ifAbsent':false", typeof(IfRevision))]
    public void False_is_the_opposite_condition_in_operations_and_comparisons(string fields, Type condition)
    {
        var put = $"{{'op':'put','key':'k','value':'v',{fields}}}";

        var batch = BatchJson.Read(Json($"[{put}]"));
        var transaction = TransactionJson.Read(Json($"{{'if':[{{'key':'k',{fields}}}],'else':[{put}]}}"));

        Assert.IsType(condition, Assert.IsType<CompareAndSet>(batch.Operations[0]).Condition);
        Assert.IsType(condition, transaction.If[0].Condition);
        Assert.IsType(condition, Assert.IsType<CompareAndSet>(transaction.Else[0]).Condition);
    }

    [Fact]
    public void A_delete_if_not_present_deletes_no_key_that_is()
    {
        var batch = BatchJson.Read(Json("[{'op':'delete','key':'k','ifPresent':false}]"));

        Assert.IsType<IfAbsent>(Assert.IsType<CompareAndDelete>(batch.Operations[0]).Condition);
    }

    [Theory]
    [InlineData("'ifAbsent':false,'ifPresent':false")]
    [InlineData("'ifAbsent':true,'ifPresent':true")]
    [InlineData("'ifValue':'v','ifPresent':false")]
    public void Conditions_that_contradict_each_other_are_refused(string fields)
    {
        var failure = Assert.Throws<FormatException>(
            () => BatchJson.Read(Json($"[{{'op':'put','key':'k','value':'v',{fields}}}]")));

        Assert.StartsWith("Operation 1 has more than one condition", failure.Message, StringComparison.Ordinal);
    }

    private static byte[] Json(string text) => Encoding.UTF8.GetBytes(text.Replace('\'', '"'));
}
