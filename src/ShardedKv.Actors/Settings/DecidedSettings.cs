using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace ShardedKv.Actors.Settings;

/// <summary>What a host decides for the node when its actor system runs already. Part of the setup that the system is made with, and filled before the node starts.</summary>
internal sealed class DecidedSettings : Setup
{
    private static readonly ConditionalWeakTable<ActorSystem, Config> Late = [];

    /// <summary>Goes before the system's own. Null: nothing was decided.</summary>
    public Config? Config { get; set; }

    /// <summary>How the first nodes are found. Null: the settings name them.</summary>
    public FormationOptions? Formation { get; set; }

    /// <summary>The host's surroundings. Null until the node starts.</summary>
    public DataPlaces? Places { get; set; }

    public static DataPlaces? PlacesOf(ActorSystem system) =>
        system.Settings.Setup.Get<DecidedSettings>() is { HasValue: true, Value: var decided } ? decided.Places : null;

    public static FormationOptions? FormationOf(ActorSystem system) =>
        system.Settings.Setup.Get<DecidedSettings>() is { HasValue: true, Value: var decided }
            ? decided.Formation
            : null;

    /// <summary>Overrides the settings of a system that somebody else has made, before its node starts.</summary>
    public static void Override(ActorSystem system, Config config) => Late.AddOrUpdate(system, config);

    public static Config Of(ActorSystem system) =>
        (system.Settings.Setup.Get<DecidedSettings>() is { HasValue: true, Value.Config: { } decided } ? decided
            : Late.TryGetValue(system, out var late) ? late
            : null)?.WithFallback(system.Settings.Config) ?? system.Settings.Config;
}
