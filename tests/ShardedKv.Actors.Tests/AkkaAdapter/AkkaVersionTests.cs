using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Runtime.Loader;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors.Links;

namespace ShardedKv.Actors.Tests.AkkaAdapter;

/// <summary>Starts the store beside a copy of Akka.NET that is labelled with another version.</summary>
public sealed class AkkaVersionTests
{
    [Fact]
    public async Task A_node_a_client_and_the_TLS_setup_refuse_a_prerelease_of_the_next_version()
    {
        var failures = await new OtherAkka("1.6.0-beta1").RunAsync();

        Assert.Equal(3, failures.Length);
        Assert.All(failures, failure => Assert.Matches(
            @"^NotSupportedException: This application uses Akka\.NET 1\.6\.0-beta1, but this version of ShardedKv "
            + @"needs Akka\.NET 1\.5\.\d+ or a later 1\.5 release\. Use such a release for all Akka\.\* packages",
            failure));
    }

    [Fact]
    public async Task A_later_patch_release_gets_as_far_as_the_settings()
    {
        var failures = await new OtherAkka("1.5.999").RunAsync();

        Assert.Equal(["SettingsException", "SettingsException", ""], failures.Select(text => text.Split(':')[0]));
    }

    /// <summary>Runs inside <see cref="OtherAkka"/>. The settings describe neither a node nor a client.</summary>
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
        string[] failures = [.. starts.Select(start => Record.Exception(start))
            .Select(failure => failure is null ? "" : $"{failure.GetType().Name}: {failure.Message}")];
        await Task.WhenAll(node.Terminate(), client.Terminate());
        return failures;
    }

    /// <summary>Loads Akka.NET, the store and these tests once more.</summary>
    private sealed class OtherAkka(string version) : AssemblyLoadContext
    {
        public Task<string[]> RunAsync() =>
            (Task<string[]>)LoadFromAssemblyName(typeof(AkkaVersionTests).Assembly.GetName())
                .GetType(typeof(AkkaVersionTests).FullName!)!
                .GetMethod(nameof(FailuresOfStartsAsync), BindingFlags.Static | BindingFlags.NonPublic)!
                .Invoke(null, null)!;

        protected override Assembly? Load(AssemblyName assemblyName)
        {
            var file = Path.Combine(AppContext.BaseDirectory, $"{assemblyName.Name}.dll");
            return assemblyName.Name!.Split('.') switch
            {
                ["Akka"] => LoadFromStream(new MemoryStream(Relabelled(File.ReadAllBytes(file)))),
                ["Akka", ..] or ["ShardedKv", "Actors", ..] when File.Exists(file) => LoadFromAssemblyPath(file),
                _ => null,
            };
        }

        private byte[] Relabelled(byte[] image)
        {
            // The assembly's row has a hash algorithm of four bytes, and then the version's numbers with two each.
            using var reader = new PEReader(new MemoryStream(image));
            var numbers = reader.PEHeaders.MetadataStartOffset
                + reader.GetMetadataReader().GetTableMetadataOffset(TableIndex.Assembly) + 4;
            foreach (var (index, number) in version.Split('-')[0].Split('.').Index())
            {
                BinaryPrimitives.WriteUInt16LittleEndian(image.AsSpan(numbers + (2 * index)), ushort.Parse(number));
            }

            var label = typeof(ActorSystem).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
                .InformationalVersion;
            Encoding.UTF8.GetBytes($"{version}+".PadRight(label.Length, '0'))
                .CopyTo(image, image.AsSpan().IndexOf(Encoding.UTF8.GetBytes(label)));
            return image;
        }
    }
}
