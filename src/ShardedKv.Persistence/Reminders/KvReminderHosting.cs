using System.Runtime.CompilerServices;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;

namespace ShardedKv.Persistence;

/// <summary>Registers reminders with Akka.Hosting.</summary>
public static class KvReminderHosting
{
    private static readonly ConditionalWeakTable<AkkaConfigurationBuilder, HostedQueues> Queues = [];

    /// <summary>Adds a queue for <see cref="KvReminders.Get"/>, and lets this member deliver its reminders.</summary>
    /// <typeparam name="TKey">The key of the receiver in the actor registry. Without it the host fails to start.
    /// </typeparam>
    /// <param name="queue">Up to 100 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <exception cref="ArgumentException">The name is invalid, or has been used before.</exception>
    public static AkkaConfigurationBuilder WithReminders<TKey>(
        this AkkaConfigurationBuilder builder, string queue, KvReminderOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var queues = Queues.GetOrCreateValue(builder);
        if (!queues.Options.TryAdd(TextKeys.CheckedName(queue, "a queue"), options))
        {
            throw new ArgumentException($"The queue '{queue}' has a receiver already.", nameof(queue));
        }

        return builder.AddSetup(queues).AddStartup((system, registry) =>
        {
            _ = options?.Store ?? StoreSearch.Find(system, StoreStart.None)
                ?? throw new ConfigurationException(
                    "WithReminders needs a store. Call WithShardedKv or WithShardedKvClient, or set its option Store.");
            KvReminders.Get(system, queue).Start(registry.TryGet<TKey>(out var receiver)
                ? receiver
                : throw new ConfigurationException(
                    $"The reminders of '{queue}' have no receiver, because the actor registry has no "
                    + $"{typeof(TKey).Name}. Register the actor, or a proxy for it."));
        });
    }
}

/// <summary>The queues of an actor system. They are known before its first actor starts.</summary>
internal sealed class HostedQueues : Setup
{
    public Dictionary<string, KvReminderOptions?> Options { get; } = new(StringComparer.Ordinal);
}
