using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Hosting;
using Akka.Persistence.Query;
using ShardedKv.Persistence.Access;

namespace ShardedKv.Persistence;

/// <summary>Adds the plugins to an application that runs its actor system with Akka.Hosting.</summary>
public static class ShardedKvPersistenceHosting
{
    /// <summary>The start cannot wait for ever, because a new cluster may need this host to start before it forms.
    /// </summary>
    private static readonly TimeSpan StartCheckTimeout = TimeSpan.FromSeconds(5);

    private static readonly ConditionalWeakTable<AkkaConfigurationBuilder, HostedJournals> Journals = [];

    /// <summary>
    /// Makes the store the journal and the snapshot store of the application's persistent actors, and adds
    /// <see cref="KvReadJournal"/>. Call it before or after <c>WithShardedKv</c> or <c>WithShardedKvClient</c>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A later call with another <see cref="ShardedKvPersistenceOptions.Name"/> adds a separate journal, whose plugins
    /// <see cref="GetShardedKvPlugins"/> returns. A later call with a name that was used before changes the options
    /// that it sets for that journal, and one without a name does so for the first journal.
    /// </para>
    /// <para>The host fails to start if a setting is invalid, or if the actor system has no store.</para>
    /// </remarks>
    /// <exception cref="InvalidOperationException">
    /// A later call would make another journal than the first one the default.
    /// </exception>
    public static AkkaConfigurationBuilder WithShardedKvPersistence(
        this AkkaConfigurationBuilder builder, Action<ShardedKvPersistenceOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new ShardedKvPersistenceOptions();
        configure?.Invoke(options);
        var plugins = Journals.GetValue(builder, Begin).Add(options, FirstNameIn(builder));
        if (plugins.SettingsPath != JournalSettings.DefaultPath)
        {
            AddReadJournal(builder, plugins);
        }
        else if (options.Store is { } store)
        {
            builder.AddSetup(new KvPersistenceSetup(store));
        }

        var milliseconds = (long?)options.Timeout?.TotalMilliseconds;
        Override("name", options.Name?.ToHocon());
        Override("partitions", options.Partitions?.ToString(CultureInfo.InvariantCulture));
        Override("keep-deleted-events", options.KeepsDeletedEvents is { } keeps ? keeps ? "on" : "off" : null);
        Override("kept-size-max", options.KeptBytesMax?.ToString(CultureInfo.InvariantCulture));
        Override("timeout", milliseconds is null ? null : FormattableString.Invariant($"{milliseconds}ms"));
        return builder
            .WithJournal(plugins.JournalOptions, options.Journal)
            .WithSnapshot(plugins.SnapshotOptions, options.Snapshots)
            .AddHocon(ShardedKvPersistence.DefaultConfiguration(), HoconAddMode.Append);

        void Override(string setting, string? value)
        {
            if (value is not null)
            {
                builder.AddHocon($"{plugins.SettingsPath}.{setting} = {value}", HoconAddMode.Prepend);
            }
        }
    }

    /// <summary>Gives events, snapshots and the messages of reminders stable names, under which all journals store them
    /// as JSON. Each call adds to the names of earlier ones.</summary>
    /// <example><c>akka.WithEventTypes(types => types.Add&lt;ItemAdded&gt;("item-added"))</c></example>
    public static AkkaConfigurationBuilder WithEventTypes(
        this AkkaConfigurationBuilder builder, Action<KvEventTypes> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        var known = builder.Setups.OfType<KvEventTypes>().FirstOrDefault();
        var types = known ?? new();
        configure(types);
        return known is null ? builder.AddSetup(types) : builder;
    }

    /// <summary>
    /// Returns the plugin IDs of a journal that <see cref="WithShardedKvPersistence"/> has added, and the values for
    /// Akka.Cluster.Sharding's <c>ShardOptions</c>.
    /// </summary>
    /// <param name="name">The journal's name. That of the first is <c>default</c>, unless you have set another.</param>
    /// <exception cref="InvalidOperationException">No earlier call has added a journal of this name.</exception>
    public static ShardedKvPlugins GetShardedKvPlugins(this AkkaConfigurationBuilder builder, string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(name);
        return (Journals.TryGetValue(builder, out var journals) ? journals.Find(name, FirstNameIn(builder)) : null)
            ?? throw new InvalidOperationException(
                $"There is no journal '{name}'. Call WithShardedKvPersistence with this Name first.");
    }

    /// <summary>Lets this member run a projection. Call it after <see cref="WithShardedKvPersistence"/>.</summary>
    /// <param name="journal">The name of the journal whose events it follows. Null means the first journal.</param>
    /// <exception cref="InvalidOperationException">No earlier call has added that journal.</exception>
    [SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
    public static AkkaConfigurationBuilder WithProjection(
        this AkkaConfigurationBuilder builder, KvProjection projection, string? journal = null)
    {
        ArgumentNullException.ThrowIfNull(projection);
        return builder.WithProjection(_ => projection, journal);
    }

    /// <summary>Lets this member run a projection that needs the actor system, as for reminders or services.</summary>
    /// <inheritdoc cref="WithProjection(AkkaConfigurationBuilder, KvProjection, string)"/>
    [SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
    public static AkkaConfigurationBuilder WithProjection(
        this AkkaConfigurationBuilder builder, Func<ActorSystem, KvProjection> projection, string? journal = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(projection);
        var queries = builder.GetShardedKvPlugins(journal ?? FirstNameIn(builder)).ReadJournalPluginId;
        return builder.AddStartup((system, _) =>
            PersistenceQuery.Get(system).ReadJournalFor<KvReadJournal>(queries).Projections.Start(projection(system)));
    }

    private static HostedJournals Begin(AkkaConfigurationBuilder builder)
    {
        var journals = new HostedJournals();
        builder.AddSetup(journals).AddStartup((system, _) => CheckAsync(system));
        return journals;
    }

    private static string FirstNameIn(AkkaConfigurationBuilder builder) =>
        builder.Configuration.GetOrElse(Config.Empty).GetString($"{JournalSettings.DefaultPath}.name", "default");

    private static void AddReadJournal(AkkaConfigurationBuilder builder, ShardedKvPlugins plugins)
    {
        var provider = ShardedKvPersistence.DefaultConfiguration().GetString($"{KvReadJournal.Identifier}.class");
        builder.AddHocon(
            $$"""
            {{plugins.ReadJournalPluginId}} {
              class = "{{provider}}"
              write-plugin = "{{plugins.JournalPluginId}}"
            }
            """,
            HoconAddMode.Append);
    }

    private static async Task CheckAsync(ActorSystem system)
    {
        var extension = ShardedKvPersistence.Get(system);
        var hasStore = StoreSearch.Find(system, extension.Default.Settings.Start) is not null;
        foreach (var journal in HostedJournals.SeparateIn(system))
        {
            _ = JournalSettings.Read(system.Settings.Config, journal.SettingsPath);
        }

        string? problem = null;
        try
        {
            problem = await SeparateJournalCheck.ProblemAsync(system, StartCheckTimeout, CancellationToken.None)
                .ConfigureAwait(false);
        }
        catch (KvPersistenceException)
        {
            // The store does not serve yet. Every journal makes the same check before its first use.
        }

        if (problem is not null || !hasStore)
        {
            throw new ConfigurationException(problem ?? StoreSearch.NoStore);
        }
    }
}
