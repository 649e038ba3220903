using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.Loader;
using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Links;

namespace ShardedKv.Actors.Tests.AkkaAdapter;

public sealed class AkkaVersionTests
{
    [Theory, InlineData("1.6.0-beta1"), InlineData("1.6.0"), InlineData("2.0.0"), InlineData("1.5.1")]
    public void A_version_outside_the_range_is_refused_by_its_name(string version)
    {
        var failure = Assert.Throws<NotSupportedException>(() => AkkaVersions.Require(AkkaOf(version)));

        Assert.StartsWith($"This application uses Akka.NET {version}, but", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_later_patch_release_is_accepted() =>
        Assert.Null(Record.Exception(() => AkkaVersions.Require(AkkaOf("1.5.999"))));

    [Fact]
    public async Task A_node_a_client_and_the_TLS_setup_check_the_version_before_their_settings()
    {
        Assert.Equal(["SettingsException", "SettingsException", "none"], await FailuresOfStartsAsync());
        Assert.Equal(Enumerable.Repeat(nameof(NotSupportedException), 3), await new StoreForOlderAkka().RunAsync());
    }

    private static AssemblyBuilder AkkaOf(string version) => AssemblyBuilder.DefineDynamicAssembly(
        new AssemblyName("Akka") { Version = Version.Parse($"{version.Split('-')[0]}.0") },
        AssemblyBuilderAccess.RunAndCollect,
        [new(typeof(AssemblyInformationalVersionAttribute).GetConstructor([typeof(string)])!, [$"{version}+abc"])]);

    /// <summary>The settings describe neither a node nor a client.</summary>
    private static async Task<string[]> FailuresOfStartsAsync()
    {
        const string quiet = "akka { loglevel = OFF, stdout-loglevel = OFF }";
        var (node, client) = (ActorSystem.Create("node", quiet), ActorSystem.Create("client", quiet));
        Action[] starts =
        [
            () => ShardedKvExtension.Get(node),
            () => ShardedKvClientNode.Get(client),
            () => RemotingTls.SetupFor(Config.Empty),
        ];
        string[] failures = [.. starts.Select(start => Record.Exception(start)?.GetType().Name ?? "none")];
        await Task.WhenAll(node.Terminate(), client.Terminate());
        return failures;
    }

    /// <summary>Loads the store and these tests once more. That store's range of versions ends at 1.5.0.</summary>
    private sealed class StoreForOlderAkka : AssemblyLoadContext
    {
        public Task<string[]> RunAsync() =>
            (Task<string[]>)LoadFromAssemblyPath(typeof(AkkaVersionTests).Assembly.Location)
                .GetType(typeof(AkkaVersionTests).FullName!)!
                .GetMethod(nameof(FailuresOfStartsAsync), BindingFlags.Static | BindingFlags.NonPublic)!
                .Invoke(null, null)!;

        protected override Assembly? Load(AssemblyName assemblyName)
        {
            if (assemblyName.Name != "ShardedKv.Actors")
            {
                return null;
            }

            // In an attribute's bytes, each string follows its length.
            var image = File.ReadAllBytes(typeof(ShardedKvExtension).Assembly.Location);
            "AkkaVersionEnd\u00051.5.0"u8.CopyTo(image.AsSpan(image.AsSpan().IndexOf("AkkaVersionEnd\u0005"u8)));
            return LoadFromStream(new MemoryStream(image));
        }
    }
}
