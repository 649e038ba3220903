using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Hosting.Coordination;
using ShardedKv.Cluster.Failover;
using ShardedKv.Cluster.Leases;

namespace ShardedKv.Cluster;

/// <summary>The store's two implementations of Akka.Coordination's lease.</summary>
/// <remarks>Singletons and shard regions get the one that <c>use-lease</c> names. To give one of them the other, set it
/// as the <c>LeaseImplementation</c> of its options.</remarks>
public sealed class KvLease : LeaseOptionBase
{
    private readonly string _resource;

    private KvLease(string configPath, Type type, string resource) =>
        (ConfigPath, Class, _resource) = (configPath, type, resource);

    /// <summary>A lock of the store, which has one holder at a time. <c>WithShardedKvLease</c> turns it on.</summary>
    /// <remarks>
    /// <para>
    /// A lease is the lock <c>akka/lease/NAME</c>. <c>Acquire</c> returns false if another holder has it, and fails
    /// with a <c>LeaseException</c> if the store cannot tell. <c>Release</c> returns true once the caller does not hold
    /// the lease, and never frees another holder's. A restarted process is another holder, whatever its owner name.
    /// </para>
    /// <para>
    /// A holder that cannot renew is told before the lease can pass on, and its callback must not block. All leases of
    /// a process are renewed together, in a few entries of the Raft log.
    /// </para>
    /// </remarks>
    public static KvLease Lock { get; } = new("akka.coordination.lease.sharded-kv", typeof(LockLease), "lease.conf");

    /// <summary>
    /// A lease that stops a shard or a singleton when its member may be replaced. It does not exclude other holders, so
    /// it is of no other use. <c>WithShardedKvFailover</c> turns it on.
    /// </summary>
    public static KvLease Membership { get; } = new(
        "akka.coordination.lease.sharded-kv-member", typeof(MembershipLease), "failover.conf");

    /// <summary>The path to pass to <c>LeaseProvider.GetLease</c>, or to set as <c>use-lease</c>.</summary>
    public override string ConfigPath { get; }

    /// <summary>The type that implements the lease.</summary>
    public override Type Class { get; }

    /// <summary>
    /// Returns the settings of <c>WithShardedKvLease</c> or <c>WithShardedKvFailover</c>, for an actor system that is
    /// created without Akka.Hosting. Use them as a fallback of your own settings, ahead of Akka's defaults.
    /// </summary>
    public Config Settings() => ConfigurationFactory.FromResource<KvLease>($"ShardedKv.Cluster.{_resource}");

    /// <summary>Adds the section at <see cref="ConfigPath"/>, without making it the default of any part of Akka.
    /// </summary>
    public override void Apply(AkkaConfigurationBuilder builder, Setup? setup = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.AddHocon($"{ConfigPath} {{ {Settings().GetConfig(ConfigPath).Root} }}", HoconAddMode.Append);
    }
}
