using ShardedKv.Actors.Peers;

namespace ShardedKv.Actors.Tests.Peers;

public sealed class BundlesTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("a1 a2", "a12")]
    [InlineData("b1 a2 b3 c4 a5", "b13 a25 c4")]
    public void Each_receiver_gets_its_items_once_and_in_their_order(string items, string expected)
    {
        var bundles = default(Bundles<char, char>);
        foreach (var item in items.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            bundles.Add(item[0], item[1]);
        }

        var told = new List<string>();
        bundles.ForEach(told, static (told, receiver, its) => told.Add(receiver + string.Concat(its)));

        Assert.Equal(expected, string.Join(' ', told));
    }
}
