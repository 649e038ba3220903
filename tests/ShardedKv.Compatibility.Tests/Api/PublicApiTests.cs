using ShardedKv.Compatibility.Tests.Records;

namespace ShardedKv.Compatibility.Tests.Api;

/// <summary>No supported type or member of the last release is removed.</summary>
public sealed class PublicApiTests
{
    private const string Member = "Shop.Cart.Clear() -> void";

    [Theory, MemberData(nameof(Release.WithPublicApi), MemberType = typeof(Release))]
    public async Task Every_public_member_of_a_release_is_still_there(string commit)
    {
        var text = await new Release(commit).TextAsync("public-api.txt");
        var promised = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

        Assert.Contains("ShardedKv.Actors.ShardedKvExtension", promised);
        NoneIsLost(PublicApi.Lost(promised, PublicApi.Libraries()));
    }

    [Fact]
    public void No_shipped_member_is_declared_as_removed()
    {
        var libraries = PublicApi.Libraries();

        NoneIsLost(PublicApi.Lost(libraries.SelectMany(PublicApi.Removals), libraries));
    }

    [Fact]
    public void A_member_is_lost_when_its_line_is_deleted_or_declared_as_removed()
    {
        Assert.Equal([Member], PublicApi.Lost([Member], [["Shop.Cart"]]));
        Assert.Equal([Member], PublicApi.Lost([Member], [[Member, $"*REMOVED*{Member}"]]));
    }

    [Fact]
    public void A_member_that_moves_to_another_library_is_not_lost() =>
        Assert.Empty(PublicApi.Lost([Member], [[Member, $"*REMOVED*{Member}"], [Member]]));

    private static void NoneIsLost(string[] lost) => Assert.True(
        lost.Length == 0,
        $"Programs that follow the last release's manual use these members:\n{string.Join('\n', lost)}");
}
