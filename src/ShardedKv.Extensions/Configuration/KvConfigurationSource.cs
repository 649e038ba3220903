using Microsoft.Extensions.Configuration;

namespace ShardedKv.Extensions.Configuration;

/// <summary>The arguments of <see cref="KvExtensions.AddShardedKv"/>.</summary>
/// <param name="Store">A view with the prefix of the settings.</param>
internal sealed record KvConfigurationSource(KvStore Store, bool IsOptional, Action<Exception>? OnError)
    : IConfigurationSource
{
    public IConfigurationProvider Build(IConfigurationBuilder builder) => new KvConfigurationProvider(this);
}
