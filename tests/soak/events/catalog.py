"""All events by name. Importing a family's module registers its events."""

import events.backups
import events.clocks
import events.disks
import events.event
import events.federation
import events.forgetting
import events.imports
import events.limits
import events.members
import events.mistakes
import events.mutants
import events.neighbours
import events.network
import events.outages
import events.processes
import events.quotas
import events.restores
import events.rivals
import events.security
import events.services
import events.settings
import events.upgrades

EVENTS = events.event.REGISTRY
