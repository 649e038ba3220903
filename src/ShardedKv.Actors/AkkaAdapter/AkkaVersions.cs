using System.Reflection;
using Akka.Actor;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>The versions of Akka.NET that the store works with, which Directory.Packages.props sets.</summary>
/// <remarks>
/// The packages declare the same range, but NuGet only warns when an application overrides it, and counts a prerelease
/// of the next version as inside it. Every other Akka.NET package requires the core package in at least its own
/// version, so it is enough to check that one.
/// </remarks>
internal static class AkkaVersions
{
    /// <summary>
    /// Call it before, and not inside, a method that uses what another version may lack. Such a method fails when it
    /// is compiled, before its first line runs.
    /// </summary>
    /// <exception cref="NotSupportedException">The application has another version.</exception>
    public static void Require() => Require(typeof(ActorSystem).Assembly);

    /// <inheritdoc cref="Require()"/>
    public static void Require(Assembly akka)
    {
        var (first, end) = (Declared("AkkaVersion"), Declared("AkkaVersionEnd"));

        // The assembly of a prerelease has the version of its release. Only the text tells the two apart.
        var version = akka.GetName().Version!;
        if (version < first || version >= end)
        {
            var text = akka.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion;
            throw new NotSupportedException(
                $"This application uses Akka.NET {text?.Split('+')[0] ?? version.ToString(3)}, but this version of "
                + $"ShardedKv needs Akka.NET {first} or a later {first.ToString(2)} release. Use such a release for "
                + "all Akka.* packages, or upgrade ShardedKv.");
        }
    }

    private static Version Declared(string key) => Version.Parse(
        typeof(AkkaVersions).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(metadata => metadata.Key == key).Value!);
}
